steward_library(bodies
  SOURCES body_exchange.cc body_store.cc delay_window.cc find_bodies.cc incomplete_frames.cc
    messages.cc receiver.cc sender.cc
  DEPS steward_wire steward_crypto steward_common HEADERS wire JOINED)
steward_test(bodies SOURCES body_exchange_test.cc body_store_test.cc delay_window_test.cc
    find_bodies_test.cc
  DEPS steward_bodies HEADERS wire JOINED)
