steward_library(net
  SOURCES address_watch.cc asker.cc client_channel.cc client_sessions.cc connection.cc dialer.cc frame.cc
          incoming.cc key_renewal.cc link_word.cc links.cc listen.cc listener.cc lookup.cc peer.cc
          shaper.cc pieces.cc tls_identity.cc exchange_host.cc link_meter.cc tcp_state.cc frame_codec.cc
          client_places.cc connection_room.cc no_room.cc
  DEPS steward_bodies steward_common steward_crypto steward_wire steward_config OpenSSL::SSL Boost::headers Threads::Threads
    PkgConfig::libzstd HEADERS net JOINED)
if(STEWARD_SANITIZE MATCHES thread)
  # Asio has fences, which the sanitizer does not model and g++ warns of.
  target_compile_options(steward_net PUBLIC -Wno-tsan)
endif()
steward_test(net
  SOURCES client_channel_test.cc connection_test.cc frame_test.cc key_renewal_test.cc
          link_word_test.cc links_test.cc lookup_test.cc shaper_test.cc tls_identity_test.cc
          asker_test.cc pieces_test.cc twins_test.cc unknown_guests_test.cc
          exchange_host_test.cc link_meter_test.cc frame_codec_test.cc
          client_places_test.cc connection_room_test.cc
  SOAK DeadClients.*
  DEPS steward_net HEADERS wire JOINED)
