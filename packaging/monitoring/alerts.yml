# Alert rules for Steward; see docs/operations.md. They need the job name, the target labels and
# the safeguards of prometheus.yml in this folder.
#
# A Byzantine server can export any series with any value. The rules therefore follow these
# conventions:
#
# - Each metric is first reduced to one series for each target, by the labels that Prometheus
#   assigns. A server thus has one voice, and cannot make a rule fail with duplicate series.
# - A claim about another server or a whole site counts only if enough members make it to include
#   a correct one (steward:group:witnesses).
# - Quorum sizes are the median of what all servers of the cluster report.
# - A server's number can pass to another machine, so no rule finds a machine by it, and no text
#   shows it. An alert about a process has the labels of steward:process:target. An alert that rests
#   on the word of others has those of steward:cluster:member, or names no machine.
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

      # --- Who is who

      # The labels of each target. When they change, the old `up` remains for a while.
      - record: steward:process:listed
        expr: topk by (cluster, instance) (1, timestamp(up{job="steward"})) * 0 + 1
      # The process has another name than its target, or had one when it last answered.
      - record: steward:process:misnamed
        expr: |
          max by (cluster, instance, name) (
            steward:process:listed{name!=""}
              and on (cluster, instance) steward_info{own_name!=""}
              unless on (cluster, instance, name)
            label_replace(max by (cluster, instance, own_name) (steward_info),
              "name", "$1", "own_name", "(.*)"))
          or
          steward:process:misnamed and on (cluster, instance, name) up{job="steward"} == 0
      # The labels of each target, without a name that its process contradicts. Either of the two
      # names could be that of an innocent server.
      - record: steward:process:target
        expr: |
          steward:process:listed unless on (cluster, instance) steward:process:misnamed
            or on (cluster, instance)
          label_replace(steward:process:listed, "name", "", "name", ".*")

      # A member's epoch, both as the value and as a label.
      - record: steward:member:epoch
        expr: |
          max by (cluster, instance) (steward_epoch{role!="gateway"})
            * on (cluster, instance) group_left (epoch)
          count_values by (cluster, instance) ("epoch", max by (cluster, instance) (steward_epoch))
            * on (cluster, instance) group_left (site, role) steward:process:target
      # The latest epoch that a correct server of a correct site is in.
      - record: steward:cluster:epoch
        expr: |
          max by (cluster) (steward:member:epoch and on (cluster, epoch)
            count by (cluster, epoch) (max by (cluster, site, epoch) (
              count by (cluster, site, role, epoch) (steward:member:epoch)
                >= on (cluster, site, role) group_left steward:group:witnesses
            )) >= on (cluster) group_left steward:cluster:witnesses)
      # What such a process says about members, changes and its state no longer holds.
      - record: steward:process:outdated
        expr: |
          max by (cluster, instance) (steward_epoch) < on (cluster) group_left steward:cluster:epoch
      # The members of that epoch, as a correct server of a correct site describes them.
      - record: steward:cluster:member
        expr: |
          topk by (cluster, peer_name) (1,
            count by (cluster, peer, peer_site, peer_name, peer_address) (
              max by (cluster, site, peer, peer_site, peer_name, peer_address) (
                count by (cluster, site, role, peer, peer_site, peer_name, peer_address) (
                  max by (cluster, site, role, instance, peer, peer_site, peer_name, peer_address) (
                    steward_member_info{role!="gateway"})
                  unless on (cluster, instance) steward:process:outdated
                ) >= on (cluster, site, role) group_left steward:group:witnesses
            )) >= on (cluster) group_left steward:cluster:witnesses) * 0 + 1

      # --- What works

      # 1 or 0 for every target, also for one that is down.
      - record: steward:process:ready
        expr: |
          steward:process:target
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
            sites. The cluster then continues by itself, unless status says that servers wait for a
            peer or have lost state. See docs/recovery.md.

      - alert: StewardSiteDown
        expr: steward:site:working == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Site {{ $labels.site }} has too few ready servers, or is cut off.
          description: >-
            Run `steward status`, and start the site's servers or repair its links. Its gateways move
            to another site unless they have --stay. If the site has lost its disks, status prints the
            command that readmits it. See docs/recovery.md#a-site-is-cut-off.

      # Clock reports wait like writes, so it also fires while nobody writes. In a site that works, a
      # member that is not ready does not count, because its updates may wait only there.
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

      # --- Waits that no timeout ends

      - record: steward:cluster:unfounded
        expr: |
          min by (cluster) (steward_awaits_founding{role!="gateway"}) == 1
            unless on (cluster) (steward_sequence > 0 or steward_epoch > 0)
      # The members that have kept their state are no quorum.
      - record: steward:site:lost
        expr: |
          max by (cluster, site) (
            count by (cluster, site, role) (
              max by (cluster, site, role, instance) (steward_lost_state{role=~"server|trusted"} == 1)
            ) > steward:group:members - steward:group:quorum
          ) unless on (cluster) steward:cluster:unfounded
      - record: steward:cluster:stopped
        expr: count by (cluster) (steward:site:lost) > steward:cluster:sites - steward:cluster:quorum

      - alert: StewardAwaitsFounding
        expr: steward:cluster:unfounded
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: All servers of {{ $labels.cluster }} that answer have unused stores, and serve nothing.
          description: >-
            Run `steward cluster found` once all servers of a new cluster run; if this cluster has
            ever run, find its disks instead. See docs/recovery.md#the-cluster-has-stopped.

      # No statement is advised for a site with a quorum of ready servers, which is only cut off.
      - alert: StewardSiteAwaited
        expr: |
          max by (cluster, site) (label_replace(
            count by (cluster, site, role, peer_site) (
              max by (cluster, site, role, instance, peer_site) (
                steward_site_awaited{role!="gateway"} == 1)
            ) >= on (cluster, site, role) group_left steward:group:witnesses,
            "site", "$1", "peer_site", "(.*)"))
            and on (cluster, site) steward:group:spare < 0
            unless on (cluster) steward:cluster:stopped
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A restarted site waits for site {{ $labels.site }}, and does not vote.
          description: >-
            Start or reconnect the awaited site. To go on without it, run `steward gone --site
            {{ $labels.site }}`, by which you attest that no waiting server runs on an older copy of
            its disk. If one does, writes that only the silent site holds are lost. See
            docs/recovery.md#servers-wait-for-a-site-or-a-server.

      - alert: StewardServerAwaited
        expr: |
          max by (cluster, site, peer_name) (
            count by (cluster, site, role, peer_name) (
              max by (cluster, site, role, instance, peer_name) (
                steward_peer_awaited{role!="gateway"} == 1)
            ) >= on (cluster, site, role) group_left steward:group:witnesses
          ) * on (cluster, peer_name) group_left (peer_address) steward:cluster:member
            unless on (cluster) steward:cluster:stopped
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            A restarted server of site {{ $labels.site }} waits for {{ $labels.peer_name }} at
            {{ $labels.peer_address }}, and does not vote.
          description: >-
            Start or reconnect the awaited server. To go on without it, run `steward gone --server
            {{ $labels.peer_name }}`, by which you attest that no waiting server runs on an older
            copy of its disk. If one does, writes that only the silent server holds are lost. See
            docs/recovery.md#servers-wait-for-a-site-or-a-server.

      - alert: StewardSiteLostState
        expr: steward:site:lost unless on (cluster) steward:cluster:stopped
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Site {{ $labels.site }} has lost state, and cannot regain its vote by itself.
          description: >-
            Start all its servers. While a quorum of other sites works, run `steward cluster readmit
            --site {{ $labels.site }}`. Otherwise follow `steward status`. See
            docs/recovery.md#a-whole-site-has-lost-its-disks.

      - alert: StewardClusterStopped
        expr: steward:cluster:stopped
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: So many servers of {{ $labels.cluster }} have lost state that no quorum is left.
          description: >-
            Erase nothing, and find the original disks. If they are lost, rescue the data with the
            command that `steward status` prints, and restore it into a cluster with new keys. See
            docs/recovery.md#the-cluster-has-stopped.

      - alert: StewardServerOutvoted
        expr: |
          steward:process:target and on (cluster, instance) steward_outvoted{role!="gateway"} == 1
        labels: {severity: critical}
        annotations:
          summary: >-
            The server at {{ $labels.instance }}{{ with $labels.name }} ({{ . }}){{ end }}
            may hold the only copy of acknowledged writes.
          description: >-
            Do not erase it. Before any change, stop it and rescue its data with `steward backup
            --data DIR`. See docs/recovery.md#a-server-is-outvoted.

      # --- Single processes

      - alert: StewardProcessDown
        expr: |
          steward:process:target and on (cluster, instance) max by (cluster, instance) (up{job="steward"}) == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: >-
            The {{ $labels.role }} at {{ $labels.instance }}{{ with $labels.name }} ({{ . }}){{ end }}
            does not answer.
          description: >-
            Read the end of its log with journalctl, remove the cause, and start it. If it runs,
            check its --http option and the firewall. If it has been moved or removed, update the
            targets. See docs/recovery.md#a-server-has-crashed.

      - alert: StewardProcessNotReady
        expr: steward:process:ready == 0 and on (cluster, instance) up{job="steward"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            The {{ $labels.role }} at {{ $labels.instance }}{{ with $labels.name }} ({{ . }}){{ end }}
            runs, but is not ready.
          description: >-
            The page http://{{ $labels.instance }}/ready gives the reason. A state transfer ends by
            itself. For a server in quarantine or in recovery, `steward status` names the peers that
            it needs, or the command that admits it. If /health fails too, check the disk and restart the process.

      - alert: StewardServerStuck
        expr: |
          steward:process:target and on (cluster, instance)
            steward_stuck_seconds{role!="gateway"} > 60
        labels: {severity: warning}
        annotations:
          summary: >-
            The server at {{ $labels.instance }}{{ with $labels.name }} ({{ . }}){{ end }}
            has been stuck in a step, a disk write or other work for over a minute.
          description: >-
            Run `steward status`, which names the work, and stop no other server of the site. If
            only this server is stuck, check its disk. If many are stuck in one step, an update
            does not end. See docs/operations.md#stuck-servers.

      - alert: StewardProcessRestarting
        expr: |
          steward:process:ready and on (cluster, instance) changes(steward_start_time_seconds[15m]) >= 3
        labels: {severity: warning}
        annotations:
          summary: >-
            The {{ $labels.role }} at {{ $labels.instance }}{{ with $labels.name }} ({{ . }}){{ end }}
            keeps restarting.
          description: >-
            Read its log with journalctl, and look for a full disk or a lack of memory. See
            docs/recovery.md#a-disk-is-full-or-failing.

      # It has not reached what most members of its group had executed two minutes ago. The
      # median counts only if the correct members were sure to be the majority.
      - alert: StewardServerBehind
        expr: |
          steward:process:target and on (cluster, instance)
          max by (cluster, site, role, instance) (steward_sequence{role!="gateway"})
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
          summary: >-
            The server at {{ $labels.instance }}{{ with $labels.name }} ({{ . }}){{ end }}
            does not keep up with site {{ $labels.site }}.
          description: >-
            Run `steward status`, which shows a state transfer and its progress. If there is none,
            check the server's links, disk and processor load.

      - record: steward:member:saw_slow
        expr: |
          max by (cluster, site, role, instance, held_role, peer, peer_site, peer_name) (
            increase(steward_pace_replacements_total{role!="gateway"}[15m]) > 0)
      # This rests on the word of one site, so the alert is about that site. A link raises one for
      # each of its ends. If the witnesses agree only on a number, it names no server.
      - alert: StewardReplacedForSlowness
        expr: |
          max by (cluster, site, held_role, peer_site, peer_name) (
            count by (cluster, site, role, held_role, peer_site, peer_name) (
              max without (peer) (steward:member:saw_slow)
            ) >= on (cluster, site, role) group_left steward:group:witnesses
          ) * on (cluster, peer_site, peer_name) group_left (peer, peer_address) steward:cluster:member
            or on (cluster, site, held_role, peer_site)
          max by (cluster, site, held_role, peer_site) (
            count by (cluster, site, role, held_role, peer_site, peer) (
              max without (peer_name) (steward:member:saw_slow)
            ) >= on (cluster, site, role) group_left steward:group:witnesses)
        labels: {severity: warning}
        annotations:
          summary: >-
            Site {{ $labels.site }} has seen {{ with $labels.peer_name }}{{ . }} at
            {{ $labels.peer_address }}{{ else }}site {{ $labels.peer_site }}, or one of its
            servers,{{ end }} replaced as {{ $labels.held_role }} for being slow.
          description: >-
            Run `steward status`. Check the server's disk, load and network, and whether it is
            compromised. Either end of a link may be at fault, and a crash or a restart can be
            counted too. See docs/operations.md#slow-servers-and-links.

      # The number is compared only for a target that has no name.
      - alert: StewardTargetMislabelled
        expr: |
          steward:process:target and on (cluster, instance) up{job="steward"} == 1
            and on (cluster, instance)
          (
            steward:process:misnamed
            or
            label_join(steward:process:listed, "id", "/", "site", "role")
              unless on (cluster, instance, id)
            label_join(max by (cluster, instance, own_site, own_role) (steward_info),
              "id", "/", "own_site", "own_role")
            or
            steward:process:listed{name=""} unless on (cluster, instance, server)
            label_replace(max by (cluster, instance, own_server) (steward_info),
              "server", "$1", "own_server", "(.*)")
          )
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The process at {{ $labels.instance }} is not what its target labels say.
          description: >-
            Make the labels site, role and name agree with `steward cluster show`. A target without
            a name needs the current number in the label server. See
            docs/operations.md#set-up-prometheus.

      # --- Changes of the configuration

      - alert: StewardChangePending
        expr: |
          count by (cluster) (max by (cluster, site) (
            count by (cluster, site, role) (
              max by (cluster, site, role, instance) (steward_change_pending{role!="gateway"} == 1)
              unless on (cluster, instance) steward:process:outdated
            ) >= steward:group:witnesses
          )) >= steward:cluster:witnesses
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: A change of {{ $labels.cluster }} has been pending for half an hour.
          description: >-
            Run `steward cluster show`, which says which servers or approvals it waits for. Then run
            `steward cluster resume` or `steward cluster withdraw`. See
            docs/changing.md#what-every-change-does.

      - alert: StewardEpochBehind
        expr: steward:process:target and on (cluster, instance) steward:process:outdated
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            The {{ $labels.role }} at {{ $labels.instance }}{{ with $labels.name }} ({{ . }}){{ end }}
            stays in an older epoch than the cluster.
          description: >-
            Read its log and check its links. If it knows none of the current servers, copy
            cluster.chain to it and restart it. If it has been removed, stop it and update the
            targets. See docs/changing.md#the-chain-file.

      # --- Byzantine faults and differing states

      - record: steward:member:accuses
        expr: |
          max by (cluster, site, role, instance, peer, peer_name) (
            steward_evidence_against_server{role!="gateway"} == 1)
          unless on (cluster, instance) steward:process:outdated
      # The accused must be a member of the accusers' own site.
      - record: steward:member:accused
        expr: |
          max by (cluster, site, peer_name, peer_address) (
            label_replace(steward:cluster:member, "site", "$1", "peer_site", "(.*)"))
            and on (cluster, site, peer_name)
          count by (cluster, site, role, peer_name) (max without (peer) (steward:member:accuses))
            >= on (cluster, site, role) group_left steward:group:witnesses

      # The alert also has the labels of a target whose process claims the accused name, which no
      # innocent process does. If the witnesses agree only on a number, it names no server.
      - alert: StewardEvidenceAgainstServer
        expr: |
          max without (own_name) (
            label_replace(
              max by (cluster, instance, own_name) (steward_info)
                * on (cluster, instance) group_left (site, role, server, name) steward:process:target,
              "peer_name", "$1", "own_name", "(.*)")
          ) * on (cluster, site, peer_name) group_left (peer_address) steward:member:accused
            or on (cluster, site, peer_name)
          steward:member:accused
            or on (cluster, site)
          max by (cluster, site) (
            count by (cluster, site, role, peer) (max without (peer_name) (steward:member:accuses))
              >= on (cluster, site, role) group_left steward:group:witnesses)
        labels: {severity: critical}
        annotations:
          summary: >-
            Site {{ $labels.site }} holds evidence that {{ with $labels.peer_name }}{{ . }} at
            {{ $labels.peer_address }}{{ else }}one of its servers{{ end }} is faulty.
          description: >-
            Run `steward status`, which names the server and its offence. Replace it on a clean host
            with `steward cluster replace-server --server {{ or $labels.peer_name "NAME" }} --address
            HOST:PORT --out DIR`, and update the targets. See docs/recovery.md#a-server-is-byzantine.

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

      # A server that has been removed no longer counts.
      - record: steward:gateway:outvoted
        expr: |
          max by (cluster, site, role, instance, peer_name) (
            increase(steward_gateway_wrong_answers_total{role="gateway"}[10m]) > 0)
            and on (cluster, instance, peer_name) steward_gateway_wrong_answers_total
      # This rests on the word of one gateway, so the alert is about that gateway.
      - alert: StewardWrongAnswers
        expr: |
          steward:gateway:outvoted
            * on (cluster, peer_name) group_left (peer, peer_address) steward:cluster:member
            or on (cluster, instance)
          max without (peer_name) (steward:gateway:outvoted)
        labels: {severity: critical}
        annotations:
          summary: >-
            The gateway at {{ $labels.instance }} has outvoted wrong answers of
            {{ with $labels.peer_name }}{{ . }} at {{ $labels.peer_address }}{{ else }}a
            server{{ end }}.
          description: >-
            Confirm this with `steward status` or another gateway. Then replace the server with
            `steward cluster replace-server --server {{ or $labels.peer_name "NAME" }} --address
            HOST:PORT --out DIR`. See docs/recovery.md#a-server-is-byzantine.

      # The sequence number and digest of a member's last checkpoint, as labels.
      - record: steward:member:state
        expr: |
          count_values by (cluster, instance) ("digest",
            max by (cluster, instance) (steward_checkpoint_digest{role!="gateway"}))
            * on (cluster, instance) group_left (sequence)
          count_values by (cluster, instance) ("sequence",
            max by (cluster, instance) (steward_checkpoint_sequence))
            * on (cluster, instance) group_left (site, role, server) steward:process:target
            unless on (cluster, instance) steward:process:outdated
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

      # Under heavy load, the members are rarely at the same checkpoint when they are scraped, but the
      # server notices a stable checkpoint that is not its own.
      # A new server at the same instance does not inherit the alert. The command has no name, because
      # only the suspect and the targets file could supply one.
      - alert: StewardServerStateDiffers
        expr: |
          steward:process:target and on (cluster, instance) (
            max_over_time(steward:member:outvoted[10m])
            or increase(steward_agreement_state_differs_total{role!="gateway", level="local"}[10m]) > 0
          ) unless on (cluster, instance)
          count by (cluster, instance) (max by (cluster, instance, own_name) (
            last_over_time(steward_info{own_name!=""}[10m]))) > 1
        labels: {severity: critical}
        annotations:
          summary: >-
            The server at {{ $labels.instance }}{{ with $labels.name }} ({{ . }}){{ end }}
            holds another state than its site.
          description: >-
            The server is compromised, its hardware is faulty, or the service is not deterministic.
            Keep its data for analysis. Take its name from `steward status`, and run `steward cluster
            replace-server --server NAME --address HOST:PORT --out DIR`. See
            docs/recovery.md#a-server-is-byzantine.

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
          steward:process:target and on (cluster, instance)
            steward_server_damaged_ranges{role!="gateway"} > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: >-
            The server at {{ $labels.instance }}{{ with $labels.name }} ({{ . }}){{ end }}
            has damaged records that it has not repaired.
          description: >-
            Start the servers that are down, because they may hold the intact copy. Do not wipe this
            one. See docs/recovery.md#a-servers-records-are-damaged.

      - alert: StewardRecordsRepaired
        expr: |
          steward:process:target and on (cluster, instance)
            increase(steward_server_repaired_bytes_total{role!="gateway"}[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: >-
            The server at {{ $labels.instance }}{{ with $labels.name }} ({{ . }}){{ end }}
            has repaired damaged records.
          description: >-
            Check its disk and the kernel's log, and replace the disk if this happens again. See
            docs/recovery.md#a-servers-records-are-damaged.

      - alert: StewardFilesLost
        expr: |
          steward:process:target and on (cluster, instance)
            steward_state_files_lost{role!="gateway"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            The server at {{ $labels.instance }}{{ with $labels.name }} ({{ . }}){{ end }}
            has lost files of its store, and has not written them again.
          description: >-
            Do not stop or kill it, because it may hold the only copy. Its log says what it needs.
            See docs/recovery.md#files-of-a-running-server-are-deleted.

      - alert: StewardFilesRestored
        expr: |
          steward:process:target and on (cluster, instance)
            increase(steward_state_files_restored_total{role!="gateway"}[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: >-
            The server at {{ $labels.instance }}{{ with $labels.name }} ({{ . }}){{ end }}
            has written files again that were deleted or replaced.
          description: >-
            Find what touches its data directory, because a stopped server would lose its data.
            See docs/recovery.md#files-of-a-running-server-are-deleted.

      - alert: StewardDiskFilling
        expr: |
          steward:process:target and on (cluster, instance)
            min by (cluster, instance) (steward_disk_available_bytes{role!="gateway"})
              / max by (cluster, instance) (steward_disk_size_bytes) < 0.15
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            The server at {{ $labels.instance }}{{ with $labels.name }} ({{ . }}){{ end }}
            has less than 15% of its disk free.
          description: >-
            Make room or enlarge the disk, because a server stops when a write fails. The other
            servers hold the same data, so check them too. See
            docs/operations.md#size-disks-and-memory.

      - record: steward:link:stated
        expr: |
          quantile by (cluster, site, peer_site) (0.5, max by (cluster, site, peer_site, instance) (
            steward_link_stated_each_second_bytes{role=~"server|trusted"} >= 0))
      - alert: StewardLinkRateMisstated
        expr: |
          max by (cluster, site, peer_site) (
            count by (cluster, site, role, peer_site) (
              max by (cluster, site, role, peer_site, instance) (
                avg_over_time(steward_link_network_queue_seconds{role!="gateway"}[1m])) >= 0.05
            ) >= on (cluster, site, role) group_left steward:group:witnesses)
            and
          sum by (cluster, site, peer_site) (steward_link_full_ratio{role!="gateway"} > 0) >= 0.8
            and
          (steward:link:stated == 0 or steward:link:stated > 2 * sum by (cluster, site, peer_site) (
            rate(steward_peer_sent_bytes_total{role!="gateway"}[2m])))
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: >-
            The link from site {{ $labels.site }} to {{ $labels.peer_site }} is full, and wide_rate
            is missing or too high.
          description: >-
            Run `steward status` for the measured rate, and state it with
            `steward cluster set topology.wide_rate=RATE`. See docs/operations.md#links-between-sites.

      - alert: StewardWindowTooSmall
        expr: |
          max by (cluster, site) (
            count by (cluster, site, role) (
              max by (cluster, site, role, instance) (steward_ordering_window_outgrown{role!="gateway"}) == 1
            ) >= steward:group:witnesses)
            and
          max by (cluster, site) (steward_ordering_window_held_ratio{role!="gateway"}) >= 0.5
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: >-
            Site {{ $labels.site }} holds updates back although its links have room, because
            wide_rate or wide_latency is missing or too low.
          description: >-
            Run `steward status`, which prints the `steward cluster set` command that corrects
            them. See docs/operations.md#links-between-sites.

      - alert: StewardDiskSlow
        expr: |
          steward:process:target and on (cluster, instance)
            sum by (cluster, instance) (rate(steward_runtime_disk_write_seconds_sum{role!="gateway"}[5m]))
              / sum by (cluster, instance) (rate(steward_runtime_disk_write_seconds_count[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            The server at {{ $labels.instance }}{{ with $labels.name }} ({{ . }}){{ end }}
            takes more than 250 ms on average for a synced write.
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

      # --- Backups

      # A cluster without a snapshot counts once Prometheus has known it for as long as a snapshot
      # may be old.
      - record: steward:member:snapshot_age
        expr: |
          time() - max by (cluster, site, role, instance) (
            steward_last_snapshot_seconds{role=~"server|executor"} != 0)
          or
          max by (cluster, site, role, instance) (
            steward_last_snapshot_seconds{role=~"server|executor"} == 0
              and steward_last_snapshot_seconds offset 36h) + Inf
      # A time in the future would hide the end of the backups until then, so it counts as old. A
      # correct server that lags reports an old time too, so a confirmed recent one overrules it.
      - alert: StewardSnapshotOld
        expr: |
          count by (cluster) (max by (cluster, site) (
            count by (cluster, site, role) (
              steward:member:snapshot_age > 36 * 3600 or steward:member:snapshot_age < -3600
            ) >= steward:group:witnesses
          )) >= steward:cluster:witnesses
            unless
          count by (cluster) (max by (cluster, site) (
            count by (cluster, site, role) (steward:member:snapshot_age <= 36 * 3600 >= -3600)
              >= steward:group:witnesses
          )) >= steward:cluster:witnesses
        labels: {severity: warning}
        annotations:
          summary: Cluster {{ $labels.cluster }} knows of no snapshot from the last 36 hours.
          description: >-
            On the backup host, read `journalctl -u 'steward-backup@*'`, and check the timer, the
            free space and the clock. See docs/operations.md#take-daily-snapshots.

      # --- Clocks

      # A server reads its clock up to a second before it is scraped. Prometheus' own clock cancels
      # out in the difference from the median, which takes three servers.
      - record: steward:member:clock_lead
        expr: |
          max by (cluster, instance) (
            steward_clock_seconds{role=~"server|executor"} - timestamp(steward_clock_seconds)
              > -1e13 < 1e13)
            * on (cluster, instance) group_left (site, role, server) steward:process:target
      - record: steward:member:clock_offset
        expr: |
          steward:member:clock_lead - on (cluster) group_left
          quantile by (cluster) (0.5, steward:member:clock_lead)
            and on (cluster) count by (cluster) (steward:member:clock_lead) >= 3

      - alert: StewardClockOff
        expr: |
          steward:process:target and on (cluster, instance)
            abs(steward:member:clock_offset) > 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            The server at {{ $labels.instance }}{{ with $labels.name }} ({{ . }}){{ end }}
            has a clock that differs from most others by over 2 s.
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
