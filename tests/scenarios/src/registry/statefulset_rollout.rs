//! The scenarios of the StatefulsetRollout.

/// The first half of `with_scenarios`, which hands its themes to the second.
#[doc(hidden)]
#[macro_export]
macro_rules! with_statefulset_rollout_scenarios {
    ($callback:ident) => {
        $crate::with_rollout_scenarios! {
            $callback
            published {
                the_published_example_is_rolled_out,
                the_sets_namespace_may_be_explicit,
                omitted_fields_get_the_published_defaults,
                labels_and_annotations_of_the_set_are_applied,
                a_field_dropped_from_the_rollout_is_removed_from_the_set,
                the_definition_fits_into_an_annotation,
                patches_by_kubectl_work,
                a_replaced_object_works_and_a_stale_one_is_a_conflict,
            }
            target {
                percent_50_of_4_moves_exactly_2,
                a_percentage_rounds_up_and_leaves_at_least_one_pod,
                percent_0_applies_the_template_and_moves_no_pod,
                at_100_percent_no_pod_runs_another_revision,
                raising_the_percentage_moves_the_difference_alone,
                lowering_the_percentage_moves_nothing_back_and_says_so,
                a_later_template_supersedes_the_one_before,
                the_target_is_never_passed_on_the_way,
                a_new_set_gets_all_its_pods_at_any_percentage,
                a_template_taken_back_before_it_moved_a_pod_moves_none,
            }
            order {
                the_highest_ordinal_goes_first,
                an_old_pod_that_is_not_ready_goes_before_all_others,
                ordinals_may_start_anywhere,
                a_terminating_pod_counts_as_moved,
                no_pod_moves_twice,
            }
            update_rules {
                zones_are_read_from_nodes_and_go_one_after_another,
                the_leader_goes_last_and_alone,
                max_unavailable_sets_the_pace_without_a_budget,
            }
            budget {
                the_budget_is_used_and_never_overrun,
                min_available_is_kept,
                without_a_budget_one_pod_moves_at_a_time_and_the_reason_says_so,
                a_budget_that_is_widened_on_the_way_is_used,
                a_budget_that_never_allows_blocks_and_names_the_remedy,
                two_budgets_block_and_are_both_named,
                two_rollouts_under_one_budget_do_not_overrun_it,
                a_budget_used_up_by_others_blocks_and_stops_the_deadline,
                a_blocked_rollout_makes_no_writes,
                the_interval_spaces_out_pod_by_pod,
                healthy_pods_go_through_the_eviction_api,
                ordered_ready_moves_one_at_a_time_and_says_so,
                the_next_pod_waits_for_min_ready_seconds_of_the_one_before,
                pods_that_die_while_they_soak_stop_the_rollout,
                unhealthy_pods_behind_a_budget_are_reported_with_the_remedy,
                unhealthy_pods_behind_a_budget_are_replaced_when_asked,
                a_rollout_goes_on_without_waiting_for_a_resync,
            }
            pause {
                a_pause_holds_until_it_is_resumed,
                a_template_is_applied_in_a_pause_and_moves_no_pod,
                replicas_are_applied_in_a_pause,
                a_pause_stops_the_deadline,
                a_pause_of_a_finished_rollout_changes_nothing,
                a_pause_of_a_half_done_rollout_survives_a_change_of_percent,
            }
            failure {
                a_broken_image_fails_and_names_pod_and_cause,
                a_broken_image_fails_without_a_budget_as_well,
                a_crashing_image_fails_and_names_pod_and_cause,
                a_new_set_with_a_broken_image_fails,
                a_slow_but_steady_rollout_does_not_fail,
                a_new_identity_starts_a_failed_rollout_again,
                a_change_of_channel_does_not_wake_a_failed_rollout,
                a_set_stuck_on_a_broken_image_takes_the_fix,
                a_set_with_only_broken_pods_takes_the_fix,
                crashing_pods_that_use_up_the_budget_take_the_fix,
                a_pod_stuck_terminating_is_named_and_not_force_deleted,
                a_failed_rollout_leaves_the_template_that_was_asked_for,
                a_change_of_percent_starts_a_failed_rollout_again,
                a_finished_rollout_stays_done_when_a_pod_is_lost,
                an_ordered_rollout_recovers_when_all_pods_are_lost,
                a_broken_pod_stops_the_rollout_though_the_budget_has_room,
            }
            rollback {
                a_rollback_moves_only_what_had_moved,
                rolling_back_a_broken_image_moves_only_the_broken_pods,
                rolling_back_a_broken_image_needs_no_budget,
                the_interval_does_not_hold_back_broken_pods,
                a_rollback_need_not_wait_for_the_rollout_to_end,
                a_rollback_comes_back_to_the_same_revision,
            }
            scaling {
                the_target_follows_the_replicas,
                progress_lost_by_scaling_down_is_recovered,
                omitted_replicas_are_never_written,
                giving_up_replicas_leaves_them_as_they_are,
                the_scale_subresource_scales_the_set,
                scaling_down_does_not_finish_a_failing_rollout,
                a_set_at_zero_replicas_is_done_and_comes_up_new,
                scaling_up_in_mid_rollout_keeps_the_budget,
                specified_replicas_are_restored,
            }
            adoption {
                a_set_that_exists_is_adopted_without_a_restart,
                a_set_adopted_with_another_template_is_paced_by_the_budget,
                a_rolling_update_in_the_spec_does_not_move_pods_by_itself,
                a_rollout_created_again_goes_on_from_the_pods_as_they_are,
                a_restart_by_kubectl_rolls_under_the_same_percent,
                a_field_that_somebody_changed_is_put_back,
                fields_of_other_managers_are_kept,
                another_writer_on_both_objects_does_not_stop_the_rollout,
            }
            backup {
                a_restored_rollout_keeps_its_stable_revision_and_its_hold,
                a_rollout_without_a_record_pauses_until_its_spec_changes,
                a_set_created_again_over_its_pods_is_held,
            }
            deletion {
                deleting_the_rollout_leaves_set_and_pods_as_they_are,
                deleting_a_running_rollout_stops_it,
                a_deleted_set_fails_the_rollout_and_is_not_recreated,
                a_deleted_set_is_created_again_for_a_new_identity,
                a_deleted_set_is_created_again_for_a_new_generation,
            }
            leak {
                a_leaked_pod_is_counted_and_reported,
                leaks_are_reported_by_default,
                a_pod_that_somebody_else_evicts_is_a_leak,
                a_leaked_pod_counts_as_moved,
                a_leak_can_pause_the_rollout_until_a_new_identity,
                a_leak_pause_ends_when_the_mode_is_changed,
                an_ignored_leak_is_not_reported,
                at_100_percent_nothing_leaks,
                a_moved_pod_that_is_lost_is_no_leak,
            }
            prevent {
                a_held_pod_that_is_lost_returns_at_the_stable_revision,
                template_and_partition_are_one_write,
                groups_move_in_parallel_within_the_budget,
                a_finished_rollout_settles_and_restarts_nothing,
                a_set_can_be_held_from_its_next_template_on,
                the_order_is_by_ordinal_alone,
                a_pause_raises_the_partition,
                a_partition_lowered_during_a_pause_is_raised_again,
                scaling_to_0_in_between_loses_the_hold_and_says_so,
                a_broken_image_under_a_hold_fails_and_rolls_back,
                a_rollback_under_a_hold_moves_only_what_had_moved,
                a_hold_respects_where_ordinals_start,
                a_hold_works_under_ordered_ready,
                a_restart_by_kubectl_waits_behind_the_hold,
                an_adopted_rolling_set_can_be_held,
                the_interval_spaces_pods_out_under_a_hold,
            }
            identity {
                a_new_identity_with_nothing_to_do_moves_no_pod,
                a_change_of_channel_starts_no_rollout,
                the_phase_describes_the_observed_generation,
                done_does_not_wait_for_current_revision,
            }
            claim {
                of_two_rollouts_of_one_set_one_is_refused_with_a_reason,
                the_second_takes_over_when_the_first_is_deleted,
                the_sets_name_defaults_to_the_rollouts,
                the_set_may_have_another_name,
            }
            discovery {
                services_without_consul_are_reported_and_gate_nothing,
                a_channel_without_a_token_is_reported,
                a_rollout_with_no_integration_gets_no_condition_about_them,
            }
            consul {
                a_pod_counts_once_it_passes_in_every_service_that_exists,
                a_missing_permission_holds_the_rollout,
                a_missing_service_is_reported_with_similar_names,
                a_service_that_lists_no_pod_blocks_before_the_first_eviction,
                a_rollback_does_not_wait_for_a_service_that_lists_no_pod,
                a_failure_names_the_service_and_its_check,
            }
            callback {
                each_result_is_called_back,
                a_failing_receiver_is_retried_and_delays_nothing,
            }
            slack {
                a_rollout_has_one_message_that_is_edited,
                an_annotated_rollout_reports_its_steps,
            }
            status {
                the_status_has_the_published_names,
                each_pod_has_a_row,
                pods_being_replaced_are_shown,
                the_status_has_the_documented_conditions,
                available_is_false_while_a_pod_is_missing,
                the_table_has_the_documented_columns,
                discovery_lists_the_resource_and_its_subresources,
                a_finished_rollout_makes_no_writes,
                done_waits_for_min_ready_seconds,
                each_phase_gets_one_event,
            }
            bad_input {
                an_unknown_field_is_refused_by_its_path,
                unknown_fields_are_kept_only_in_the_pod_spec,
                a_wrong_type_is_refused_by_field_and_type,
                containers_as_an_object_are_refused_as_no_list,
                an_impossible_value_is_refused_by_field_and_limit,
                an_incomplete_callback_is_refused,
                a_name_that_is_too_long_is_refused_with_the_limit,
                a_selector_that_misses_its_pods_is_refused,
                a_rollout_without_a_statefulset_is_refused,
                a_malformed_body_is_refused_and_leaves_nothing,
                a_missing_namespace_is_named,
                an_immutable_change_is_named_and_moves_nothing,
                a_template_that_the_server_refuses_is_named,
                a_set_in_another_namespace_is_never_made,
            }
            admission {
                a_second_owner_is_rejected,
                an_immutable_change_is_rejected_with_the_remedy,
                a_rollout_may_not_change_its_sets_name,
                another_namespace_is_rejected,
                a_rollout_that_will_block_gets_a_warning,
                a_rollout_that_will_be_slow_gets_a_warning,
                a_dry_run_is_validated_and_stores_nothing,
                a_direct_edit_is_warned_of_and_reverted_with_an_event,
                an_edit_that_stays_is_not_warned_of,
                deleting_a_half_done_rollout_is_warned_of,
            }
        }
    };
}
