steward_library(delivery
  SOURCES catch_up.cc delivery_log.cc executor_ordering.cc page_image.cc read_gate.cc
    session_source.cc supplier.cc
  DEPS steward_ordering HEADERS wire JOINED)
steward_test(delivery
  SOURCES catch_up_test.cc delivery_log_test.cc executor_ordering_test.cc page_image_test.cc
    read_gate_test.cc session_source_test.cc supplier_test.cc
  DEPS steward_delivery HEADERS wire JOINED)
