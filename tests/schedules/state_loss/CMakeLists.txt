# The schedules of lost and copied disks (docs/verification.md).
steward_library(state_loss_schedules
  SOURCES cluster.cc deployment.cc exits.cc machines.cc moves.cc process.cc
  DEPS steward_schedule_search steward_replica HEADERS wire JOINED)
steward_test(state_loss_schedules SOURCES state_loss_test.cc DEPS steward_state_loss_schedules
  CI "Mistakes.*" "StateLoss.*" SOAK "DeepStateLoss.*")
