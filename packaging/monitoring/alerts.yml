# Alert rules for Steward; see docs/operations.md. They need the job name, the target labels and
# the safeguards of prometheus.yml in this folder.
#
# A Byzantine server can export any series with any value. The rules therefore follow three
# conventions:
#
# - Each metric is first reduced to one series for each target, by the labels that Prometheus
#   assigns. A server thus has one voice, and cannot make a rule fail with duplicate series.
# - A claim about another server or a whole site counts only if enough members make it to include
#   a correct one (steward:group:witnesses).
# - Quorum sizes are the median of what all servers of the cluster report.
#
# A group is the members of one site that have the same role. Gateways form no group and are
# no witnesses. The rules are evaluated in order.
groups:
  - name: steward
    rules:
      # --- The shape of the cluster

      - record: steward:group:members
        expr: |
          max by (cluster, site, role) (label_replace(label_replace(
            quantile by (cluster, for_site, for_role) (0.5,
              max by (cluster, instance, for_site, for_role) (
                steward_config_members{role!="gateway", for_role!="gateway"} > 0 < 1000)),
            "site", "$1", "for_site", "(.*)"), "role", "$1", "for_role", "(.*)"))
      - record: steward:group:quorum
        expr: |
          max by (cluster, site, role) (label_replace(label_replace(
            quantile by (cluster, for_site, for_role) (0.5,
              max by (cluster, instance, for_site, for_role) (
                steward_config_quorum{role!="gateway", for_role!="gateway"} > 0 < 1000)),
            "site", "$1", "for_site", "(.*)"), "role", "$1", "for_role", "(.*)"))
      - record: steward:group:witnesses
        expr: |
          max by (cluster, site, role) (label_replace(label_replace(
            quantile by (cluster, for_site, for_role) (0.5,
              max by (cluster, instance, for_site, for_role) (
                steward_config_witnesses{role!="gateway", for_role!="gateway"} > 0 < 1000)),
            "site", "$1", "for_site", "(.*)"), "role", "$1", "for_role", "(.*)"))
      - record: steward:cluster:sites
        expr: |
          quantile by (cluster) (0.5,
            max by (cluster, instance) (steward_config_sites{role!="gateway"} > 0 < 1000))
      - record: steward:cluster:quorum
        expr: |
          quantile by (cluster) (0.5,
            max by (cluster, instance) (steward_config_site_quorum{role!="gateway"} > 0 < 1000))
      - record: steward:cluster:witnesses
        expr: |
          quantile by (cluster) (0.5,
            max by (cluster, instance) (steward_config_site_witnesses{role!="gateway"} > 0 < 1000))

      # --- What works

      # 1 or 0 for every target, also for one that is down.
      - record: steward:process:ready
        expr: |
          max by (cluster, site, role, server, instance) (up{job="steward"})
            * on (cluster, instance) group_left ()
          (max by (cluster, instance) (steward_ready == bool 1)
            or max by (cluster, instance) (up{job="steward"}) * 0)
      # How many more members a group can lose. If no server answers, the quorum is unknown, but it
      # is at least 1.
      - record: steward:group:spare
        expr: |
          sum by (cluster, site, role) (steward:process:ready{role!="gateway"}) - steward:group:quorum
          or
          sum by (cluster, site, role) (steward:process:ready{role!="gateway"}) - 1
      # 1 if each group of the site has its quorum, and a correct member hears a quorum of sites.
      - record: steward:site:working
        expr: |
          min by (cluster, site) (steward:group:spare >= bool 0)
            and on (cluster, site)
          count by (cluster, site, role) (
            max by (cluster, site, role, instance) (steward_hears_site_quorum{role!="gateway"} == 1)
          ) >= steward:group:witnesses
          or
          min by (cluster, site) (steward:group:spare) * 0
      - record: steward:cluster:spare_sites
        expr: |
          sum by (cluster) (steward:site:working) - steward:cluster:quorum
          or
          sum by (cluster) (steward:site:working) - 1

      - alert: StewardClusterDown
        expr: steward:cluster:spare_sites < 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Too few sites of {{ $labels.cluster }} work, so it cannot order writes.
          description: >-
            Run `steward status`. Start the servers that are down, and repair the links between the
            sites. The cluster continues by itself afterwards. See docs/recovery.md.

      - alert: StewardSiteDown
        expr: steward:site:working == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Site {{ $labels.site }} has too few ready servers, or is cut off.
          description: >-
            Run `steward status`, and start the site's servers or repair its links. Meanwhile, move
            its clients to another site's gateway. See docs/recovery.md#a-site-is-cut-off.

      # Both gauges are 0 while nobody writes. In a site that works, a member that is not ready does
      # not count, because its updates may wait only there.
      - alert: StewardNoProgress
        expr: |
          max by (cluster, site) (
            count by (cluster, site, role) (
              max by (cluster, site, role, instance) (
                steward_standstill_seconds{role!="gateway"} > 10
                or steward_server_unanswered_seconds{role!="gateway"} > 10)
              unless on (cluster, instance)
              (steward:process:ready == 0 and on (cluster, site) steward:site:working == 1)
            ) >= steward:group:witnesses)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Writes wait in site {{ $labels.site }}, and none is executed.
          description: >-
            Run `steward status`, which says what the servers wait for. If all of them are up, look
            for a stalled disk or a link that loses data. See docs/operations.md#what-healthy-means.

      # A group or a cluster that was built without redundancy raises neither of the next two.
      - alert: StewardNoServerToSpare
        expr: steward:group:spare == 0 and steward:group:members > steward:group:quorum
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Site {{ $labels.site }} cannot lose another member of the role {{ $labels.role }}.
          description: >-
            Postpone maintenance in this site, and bring back the members that are down or not
            ready. See docs/recovery.md#a-server-has-crashed.

      - alert: StewardNoSiteToSpare
        expr: steward:cluster:spare_sites == 0 and steward:cluster:sites > steward:cluster:quorum
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Cluster {{ $labels.cluster }} cannot lose another site.
          description: >-
            Postpone maintenance in all sites, and bring back the site that is down or cut off. See
            docs/recovery.md#a-site-is-cut-off.

      # --- Single processes

      - alert: StewardProcessDown
        expr: up{job="steward"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The {{ $labels.role }} at {{ $labels.instance }} does not answer.
          description: >-
            Read the end of its log with journalctl, remove the cause, and start it. If it runs,
            check its --http option and the firewall. See docs/recovery.md#a-server-has-crashed.

      - alert: StewardProcessNotReady
        expr: steward:process:ready == 0 and on (cluster, instance) up{job="steward"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The {{ $labels.role }} at {{ $labels.instance }} runs, but is not ready.
          description: >-
            The page http://{{ $labels.instance }}/ready gives the reason. A state transfer ends by
            itself. If /health fails too, check the disk and restart the process.

      - alert: StewardServerStuck
        expr: |
          max by (cluster, site, role, server, instance) (steward_stuck_seconds{role!="gateway"}) > 60
        labels: {severity: warning}
        annotations:
          summary: Server {{ $labels.server }} has been stuck in one step for over a minute.
          description: >-
            Run `steward status`. If only this server is stuck, check its disk. If many are, an
            update does not end. See docs/recovery.md#servers-are-stuck-in-one-step.

      - alert: StewardProcessRestarting
        expr: |
          steward:process:ready and on (cluster, instance) changes(steward_start_time_seconds[15m]) >= 3
        labels: {severity: warning}
        annotations:
          summary: The {{ $labels.role }} at {{ $labels.instance }} keeps restarting.
          description: >-
            Read its log with journalctl, and look for a full disk or a lack of memory. See
            docs/recovery.md#a-disk-is-full-or-failing.

      # It has not reached what most members of its group had executed two minutes ago. The
      # median counts only if the correct members were sure to be the majority.
      - alert: StewardServerBehind
        expr: |
          max by (cluster, site, role, server, instance) (steward_sequence{role!="gateway"})
            < on (cluster, site, role) group_left
          quantile by (cluster, site, role) (0.5,
            max by (cluster, site, role, instance) (steward_sequence offset 2m >= 0 < 1e18))
            and on (cluster, site, role)
          count by (cluster, site, role) (
            max by (cluster, site, role, instance) (steward_sequence offset 2m >= 0 < 1e18)
          ) >= 2 * steward:group:witnesses - 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Server {{ $labels.server }} does not keep up with site {{ $labels.site }}.
          description: >-
            Run `steward status`, which shows a state transfer and its progress. If there is none,
            check the server's links, disk and processor load.

      # This rests on the word of one site, so the alert is about that site. A link raises one for
      # each of its ends.
      - alert: StewardReplacedForSlowness
        expr: |
          max by (cluster, site, held_role, peer, peer_site) (
            count by (cluster, site, role, held_role, peer, peer_site) (
              max by (cluster, site, role, instance, held_role, peer, peer_site) (
                increase(steward_pace_replacements_total{role!="gateway"}[15m]) > 0)
            ) >= on (cluster, site, role) group_left steward:group:witnesses)
        labels: {severity: warning}
        annotations:
          summary: >-
            Site {{ $labels.site }} has seen {{ $labels.held_role }}
            {{ or $labels.peer $labels.peer_site }} replaced for being slow.
          description: >-
            Check its disk, load and network, and whether it is compromised. Either end of a link may
            be at fault, and a crash or a restart can be counted too. See
            docs/operations.md#slow-servers-and-links.

      - alert: StewardTargetMislabelled
        expr: |
          max by (cluster, site, role, server, instance) (
            label_join(up{job="steward"}, "id", "/", "site", "role", "server") == 1
              unless on (instance, id)
            label_join(max by (instance, own_site, own_role, own_server) (steward_info),
              "id", "/", "own_site", "own_role", "own_server"))
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The process at {{ $labels.instance }} is not what its target labels say.
          description: >-
            The other alerts rely on the labels site, role and server. Make them agree with
            steward_info of this process. See docs/operations.md#set-up-prometheus.

      # --- Byzantine faults and differing states

      # The accused must be a target in the accusers' own site.
      - alert: StewardEvidenceAgainstServer
        expr: |
          max by (cluster, site, role, server, instance) (up{job="steward", role!="gateway"})
            and on (cluster, site, server)
          label_replace(
            count by (cluster, site, role, peer) (
              max by (cluster, site, role, instance, peer) (
                steward_evidence_against_server{role!="gateway"} == 1)
            ) >= on (cluster, site, role) group_left steward:group:witnesses,
            "server", "$1", "peer", "(.*)")
        labels: {severity: critical}
        annotations:
          summary: Site {{ $labels.site }} holds evidence that server {{ $labels.server }} is faulty.
          description: >-
            Isolate the host, and replace the server. `steward status` names the offence.
            See docs/recovery.md#a-server-is-byzantine.

      - alert: StewardEvidenceAgainstSite
        expr: |
          steward:site:working
            and on (cluster, site)
          label_replace(
            count by (cluster, peer_site) (max by (cluster, site, peer_site) (
              count by (cluster, site, role, peer_site) (
                max by (cluster, site, role, instance, peer_site) (
                  steward_evidence_against_site{role!="gateway"} == 1)
              ) >= on (cluster, site, role) group_left steward:group:witnesses
            )) >= on (cluster) group_left steward:cluster:witnesses,
            "site", "$1", "peer_site", "(.*)")
        labels: {severity: critical}
        annotations:
          summary: Other sites hold evidence that site {{ $labels.site }} is Byzantine.
          description: >-
            Move its clients to another site's gateway, and treat all its servers as compromised.
            See docs/recovery.md#a-site-is-byzantine.

      # This rests on the word of one gateway, so the alert is about that gateway.
      - alert: StewardWrongAnswers
        expr: |
          max by (cluster, site, role, instance, peer) (
            increase(steward_gateway_wrong_answers_total{role="gateway"}[10m]) > 0)
            and on (cluster, peer)
          label_replace(up{job="steward", role!="gateway"}, "peer", "$1", "server", "(.*)")
        labels: {severity: critical}
        annotations:
          summary: >-
            The gateway at {{ $labels.instance }} has outvoted wrong answers of server
            {{ $labels.peer }}.
          description: >-
            Confirm this with `steward status` or another gateway, then replace the server.
            See docs/recovery.md#a-server-is-byzantine.

      # A member's sequence number and digest as labels. It exists only while the state rests.
      - record: steward:member:state
        expr: |
          count_values by (cluster, site, role, server, instance) ("digest",
            max by (cluster, site, role, server, instance) (steward_state_digest{role!="gateway"}))
            * on (cluster, instance) group_left (sequence)
          count_values by (cluster, instance) ("sequence",
            max by (cluster, instance) (steward_sequence))
      # The members at the same sequence number that disagree with this one are at least as many as
      # those that agree, and include a correct one.
      - record: steward:member:outvoted
        expr: |
          max by (cluster, site, role, server, instance) (
            steward:member:state
              and on (cluster, site, role, sequence, digest)
            (
              count by (cluster, site, role, sequence) (steward:member:state)
                - on (cluster, site, role, sequence) group_right
              count by (cluster, site, role, sequence, digest) (steward:member:state)
            ) >= count by (cluster, site, role, sequence, digest) (steward:member:state)
              >= on (cluster, site, role) group_left steward:group:witnesses)

      # Under load there are no digests, but the server notices a checkpoint that is not its own.
      - alert: StewardServerStateDiffers
        expr: |
          max_over_time(steward:member:outvoted[10m])
          or
          max by (cluster, site, role, server, instance) (
            increase(steward_agreement_state_differs_total{role!="gateway", level="local"}[10m]) > 0)
        labels: {severity: critical}
        annotations:
          summary: Server {{ $labels.server }} holds another state than its site.
          description: >-
            The server is compromised, its hardware is faulty, or the service is not deterministic.
            Stop it and keep its data for analysis. See docs/recovery.md#a-server-is-byzantine.

      - alert: StewardSiteStateDiffers
        expr: |
          max by (cluster, site) (
            count by (cluster, site, role) (
              max by (cluster, site, role, instance) (steward_site_state_differs{role!="gateway"} == 1)
            ) >= steward:group:witnesses)
        labels: {severity: critical}
        annotations:
          summary: Site {{ $labels.site }} and another site hold different states.
          description: >-
            Stop all gateways, and delete no data: Steward cannot tell which state is right. See
            docs/recovery.md#sites-hold-different-states.

      # --- Storage

      - alert: StewardRecordsDamaged
        expr: |
          max by (cluster, site, role, server, instance) (
            steward_server_damaged_ranges{role!="gateway"} > 0)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Server {{ $labels.server }} has damaged records that it has not repaired.
          description: >-
            Start the servers that are down, because they may hold the intact copy. Do not wipe this
            one. See docs/recovery.md#a-servers-records-are-damaged.

      - alert: StewardRecordsRepaired
        expr: |
          max by (cluster, site, role, server, instance) (
            increase(steward_server_repaired_bytes_total{role!="gateway"}[1h]) > 0)
        labels: {severity: warning}
        annotations:
          summary: Server {{ $labels.server }} has repaired damaged records.
          description: >-
            Check its disk and the kernel's log, and replace the disk if this happens again. See
            docs/recovery.md#a-servers-records-are-damaged.

      - alert: StewardDiskFilling
        expr: |
          min by (cluster, site, role, server, instance) (steward_disk_available_bytes{role!="gateway"})
            / max by (cluster, site, role, server, instance) (steward_disk_size_bytes) < 0.15
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Less than 15% of the disk of server {{ $labels.server }} is free.
          description: >-
            Make room or enlarge the disk, because a server stops when a write fails. The other
            servers hold the same data, so check them too. See
            docs/operations.md#size-disks-and-memory.

      - alert: StewardDiskSlow
        expr: |
          sum by (cluster, site, role, server, instance) (
            rate(steward_runtime_disk_write_seconds_sum{role!="gateway"}[5m]))
            / sum by (cluster, site, role, server, instance) (
            rate(steward_runtime_disk_write_seconds_count[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Synced writes of server {{ $labels.server }} take more than 250 ms on average.
          description: >-
            Look for other programs that use the disk, and check its health. See
            docs/recovery.md#a-disk-is-full-or-failing.

      - alert: StewardStoreNearlyFull
        expr: |
          count by (cluster) (max by (cluster, site) (
            count by (cluster, site, role) (
              max by (cluster, site, role, instance) (steward_stored_bytes{role!="gateway"})
                / max by (cluster, site, role, instance) (steward_stored_limit_bytes > 0) > 0.9
            ) >= steward:group:witnesses
          )) >= steward:cluster:witnesses
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Clients have used more than 90% of the maxmemory of {{ $labels.cluster }}.
          description: >-
            Delete keys, or raise the limit with `steward maxmemory`, before writes are refused. See
            docs/operations.md#limit-how-much-clients-store.

      # --- Clocks

      # A server reads its clock up to a second before it is scraped. Prometheus' own clock cancels
      # out in the difference from the median, which takes three servers.
      - record: steward:member:clock_lead
        expr: |
          max by (cluster, site, role, server, instance) (
            steward_clock_seconds{role=~"server|executor"} - timestamp(steward_clock_seconds)
              > -1e13 < 1e13)
      - record: steward:member:clock_offset
        expr: |
          steward:member:clock_lead - on (cluster) group_left
          quantile by (cluster) (0.5, steward:member:clock_lead)
            and on (cluster) count by (cluster) (steward:member:clock_lead) >= 3

      - alert: StewardClockOff
        expr: abs(steward:member:clock_offset) > 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The clock of server {{ $labels.server }} differs from most others by over 2 s.
          description: >-
            Synchronise it, for example with NTP, because it counts as a fault when keys expire. See
            docs/operations.md#clocks.

      # A member measures the lag by its own clock and state, so both have to be in order.
      - alert: StewardAgreedTimeLags
        expr: |
          max by (cluster, site) (
            count by (cluster, site, role) (
              max by (cluster, site, role, instance) (
                steward_agreed_time_lag_seconds{role=~"server|executor"} > 10)
              unless on (cluster, instance)
              (steward:member:clock_offset > 2 or steward:process:ready == 0)
            ) >= steward:group:witnesses)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: Keys in site {{ $labels.site }} outlive their deadlines by over 10 s.
          description: >-
            Run `steward status`. Bring back what is down or cut off, and check the servers' clocks.
            See docs/operations.md#clocks.

      # --- Certificates

      - alert: StewardCertificateExpiring
        expr: |
          min by (cluster, site, role, instance) (steward_gateway_certificate_expiry_time_seconds)
            - time() < 14 * 86400 >= 2 * 86400
        labels: {severity: warning}
        annotations:
          summary: The certificate of the gateway at {{ $labels.instance }} expires within 14 days.
          description: >-
            Replace the files of --tls-cert and --tls-key. The gateway loads them without a restart.
            See docs/keys.md#use-tls.

      - alert: StewardCertificateExpiring
        expr: |
          min by (cluster, site, role, instance) (steward_gateway_certificate_expiry_time_seconds)
            - time() < 2 * 86400
        labels: {severity: critical}
        annotations:
          summary: >-
            The certificate of the gateway at {{ $labels.instance }} expires within 2 days, or has
            expired.
          description: >-
            Replace the files of --tls-cert and --tls-key now, because clients refuse an expired
            certificate. The gateway loads them without a restart. See docs/keys.md#use-tls.
