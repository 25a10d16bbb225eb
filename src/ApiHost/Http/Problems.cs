using System.Collections.Frozen;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>Stable error codes with their HTTP status and title: the one table.</summary>
internal static class Problems
{
    /// <summary>Status of a code that the table does not know: a grain refused with a state conflict of its own.</summary>
    public const int UnlistedStatus = StatusCodes.Status409Conflict;

    private static readonly FrozenDictionary<string, (int Status, string Title)> Table = new Dictionary<string, (int, string)>
    {
        ["malformed_body"] = (400, "Malformed request body"),
        ["validation_failed"] = (400, "Invalid request"),
        ["unauthorized"] = (401, "Authentication required"),
        ["forbidden"] = (403, "Permission denied"),
        ["origin_not_allowed"] = (403, "Origin not allowed"),
        ["person_required"] = (403, "This action requires a person"),
        ["account_disabled"] = (403, "The service account is disabled"),
        ["account_expired"] = (403, "The service account has expired"),
        ["too_many_proposals"] = (409, "Too many open proposals"),
        ["too_many_comments"] = (409, "Comment limit reached"),
        ["policy_in_file"] = (409, "The policy is managed in a file"),
        ["policy_changed"] = (409, "The active policy has changed"),
        ["proposal_decided"] = (409, "The proposal was already accepted or declined"),
        ["account_scope"] = (403, "Outside the service account's scope"),
        ["account_budget_used"] = (403, "The service account has reached its run limit"),
        ["agents_stopped"] = (403, "All AI agents are stopped"),
        ["self_approval"] = (403, "You cannot approve your own run"),
        ["self_confirm"] = (403, "You cannot confirm your own request"),
        ["self_review"] = (403, "You cannot review your own break-glass request"),
        ["not_author"] = (403, "You are not the author"),
        ["role_not_held"] = (403, "You do not have this role"),
        ["not_eligible"] = (403, "You are not an eligible approver"),
        ["worker_mismatch"] = (403, "The certificate belongs to a different worker"),
        ["insecure_transport"] = (403, "Secure connection required"),
        ["not_found"] = (404, "Not found"),
        ["folder_missing"] = (422, "A folder that the runbook needs has not been uploaded"),
        ["runbook_not_found"] = (404, "Runbook not found"),
        ["no_such_step"] = (404, "Step not found"),
        ["no_such_host"] = (404, "The step does not run on this host"),
        ["no_such_file"] = (404, "Artifact not found"),
        ["no_such_event"] = (404, "Event not found"),
        ["worker_not_registered"] = (404, "The worker is not registered"),
        ["session_archived"] = (410, "The run is archived"),
        ["runbook_retired"] = (409, "The runbook is archived"),
        ["cluster_upgrading"] = (409, "Cluster upgrade in progress"),
        ["runbook_follows_source"] = (409, "The runbook is managed in a repository"),
        ["runbook_used"] = (409, "The runbook has existing runs"),
        ["already_held"] = (409, "A legal hold already exists"),
        ["method_not_allowed"] = (405, "Method not allowed"),
        ["ticket_busy"] = (409, "The ticket already has an active run"),
        ["already_decided"] = (409, "The approval has already been decided"),
        ["not_awaiting_approval"] = (409, "No approval is pending"),
        ["digest_mismatch"] = (409, "The step has changed since you reviewed it"),
        ["already_voted"] = (409, "You have already voted"),
        ["approval_expired"] = (409, "The approval has expired"),
        ["investigation_closed"] = (409, "The investigation is closed"),
        ["commands_running"] = (409, "The investigation has active commands"),
        ["changes_held_targets"] = (409, "The target is locked by the paused run"),
        ["not_paused"] = (409, "The run is not paused"),
        ["no_question"] = (409, "The question is not open"),
        ["answer_invalid"] = (409, "Invalid answer"),
        ["question_open"] = (409, "The run is waiting for an answer"),
        ["already_ended"] = (409, "The run has already finished"),
        ["stale_assignment"] = (409, "The assignment is no longer current"),
        ["channel_closed"] = (409, "The worker's channel is closed"),
        ["lease_replayed"] = (409, "The credentials were already issued"),
        ["credential_error"] = (409, "Credential unavailable"),
        ["worker_has_sessions"] = (409, "The worker still has active runs"),
        ["idempotency_in_progress"] = (409, "A request with this idempotency key is in progress"),
        ["review_open"] = (409, "A review is pending"),
        ["schedule_running"] = (409, "The schedule has an active run"),
        ["host_in_use"] = (409, "The host is in use as a jump host"),
        ["retry_plan_outdated"] = (409, "The retry plan is outdated"),
        ["too_many_tokens"] = (409, "Token limit reached"),
        ["token_ended"] = (409, "The token has expired or was revoked"),
        ["already_confirmed"] = (409, "The request was already confirmed"),
        ["break_glass_over"] = (409, "The break-glass request has expired"),
        ["already_reviewed"] = (409, "The request was already reviewed"),
        ["nothing_to_review"] = (409, "Break-glass access was never activated"),
        ["version_conflict"] = (412, "Version conflict"),
        ["body_too_large"] = (413, "Request body too large"),
        ["range_not_satisfiable"] = (416, "Range not satisfiable"),
        ["file_too_large"] = (413, "File too large"),
        ["files_full"] = (507, "File storage is full"),
        ["unsupported_media_type"] = (415, "Unsupported content type"),
        ["idempotency_key_reused"] = (422, "The idempotency key was used for a different request"),
        ["runbook_not_derivable"] = (422, "No single runbook matches the ticket"),
        ["environment_profile_not_derivable"] = (422, "An environment must be selected"),
        ["validation_mode_not_allowed"] = (422, "The approval mode is not allowed"),
        ["inputs_invalid"] = (422, "Invalid runbook inputs"),
        ["condition_too_costly"] = (422, "A condition exceeds the cost limit"),
        ["secret_in_command"] = (422, "The command contains a secret"),
        ["emergency_refused"] = (422, "Emergency change not allowed"),
        ["quorum_unsatisfiable"] = (422, "Not enough eligible approvers"),
        ["policy_denied"] = (422, "Denied by policy"),
        ["rollback_required"] = (422, "A rollback is required"),
        ["environment_not_allowed"] = (422, "The runbook is not allowed in this environment"),
        ["unknown_credential"] = (422, "Credential not found"),
        ["credential_scope"] = (422, "The credential has no value for this environment"),
        ["hosts_invalid"] = (422, "A step's hosts cannot be resolved"),
        ["jump_host_invalid"] = (422, "Invalid jump host configuration"),
        ["accounts_full"] = (422, "Service account limit reached"),
        ["inventory_full"] = (422, "Host limit reached"),
        ["sources_full"] = (422, "Repository limit reached"),
        ["hooks_full"] = (422, "Webhook limit reached"),
        ["schedules_full"] = (422, "Schedule limit reached"),
        ["hosts_not_imported"] = (422, "The file cannot be imported"),
        ["rate_limited"] = (429, "Too many requests"),
        ["credential_store"] = (500, "The encrypted credential store is unavailable"),
        ["internal_error"] = (500, "Internal server error"),
        ["unavailable"] = (503, "Service temporarily unavailable"),
        ["overloaded"] = (503, "Service temporarily unavailable"),
    }.ToFrozenDictionary();

    /// <summary>Every listed code.</summary>
    public static IEnumerable<string> Codes => Table.Keys;

    /// <summary>Status of a code.</summary>
    public static int StatusOf(string code) => Table.TryGetValue(code, out var row) ? row.Status : UnlistedStatus;

    /// <summary>Title of a code.</summary>
    public static string TitleOf(string code) => Table.TryGetValue(code, out var row) ? row.Title : "Not allowed in the current state";

    /// <summary>The code for a bare status that the framework decided.</summary>
    public static string CodeOf(int status) => status switch
    {
        400 => "validation_failed",
        401 => "unauthorized",
        403 => "forbidden",
        404 => "not_found",
        405 => "method_not_allowed",
        408 => "malformed_body",
        413 => "body_too_large",
        415 => "unsupported_media_type",
        429 => "rate_limited",
        503 => "unavailable",
        >= 500 => "internal_error",
        _ => "validation_failed",
    };
}
