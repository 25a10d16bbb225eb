using System.Collections.Frozen;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>Stable error codes with their HTTP status and title: the one table.</summary>
internal static class Problems
{
    /// <summary>Status of a code that the table does not know: a grain refused with a state conflict of its own.</summary>
    public const int UnlistedStatus = StatusCodes.Status409Conflict;

    private static readonly FrozenDictionary<string, (int Status, string Title)> Table = new Dictionary<string, (int, string)>
    {
        ["malformed_body"] = (400, "The body cannot be read"),
        ["validation_failed"] = (400, "The request is not valid"),
        ["unauthorized"] = (401, "A valid token is needed"),
        ["forbidden"] = (403, "The token does not give this right"),
        ["origin_not_allowed"] = (403, "This origin may not ask here"),
        ["person_required"] = (403, "A person has to do this"),
        ["account_disabled"] = (403, "The service account is disabled"),
        ["account_expired"] = (403, "The service account has expired"),
        ["too_many_proposals"] = (409, "Too many proposals wait"),
        ["too_many_comments"] = (409, "The session has enough comments"),
        ["policy_in_file"] = (409, "The policy is kept in a file"),
        ["policy_changed"] = (409, "Another policy came into force"),
        ["proposal_decided"] = (409, "The proposal was decided before"),
        ["account_scope"] = (403, "The service account may not do this"),
        ["account_budget_used"] = (403, "The service account has no starts left"),
        ["agents_stopped"] = (403, "All agents are stopped"),
        ["self_approval"] = (403, "The requester may not approve"),
        ["self_confirm"] = (403, "One's own request cannot be confirmed"),
        ["self_review"] = (403, "Who broke the glass may not review it"),
        ["not_author"] = (403, "Somebody else wrote it"),
        ["role_not_held"] = (403, "The role is not held"),
        ["not_eligible"] = (403, "The quorum does not count this voter"),
        ["worker_mismatch"] = (403, "The certificate names another worker"),
        ["insecure_transport"] = (403, "The transport is not private"),
        ["not_found"] = (404, "There is no such thing"),
        ["folder_missing"] = (422, "A folder that goes with the runbook is not stored"),
        ["runbook_not_found"] = (404, "There is no such runbook"),
        ["no_such_step"] = (404, "The session has no such step"),
        ["no_such_host"] = (404, "The step does not run on this host"),
        ["no_such_file"] = (404, "The session kept no such file"),
        ["no_such_event"] = (404, "The session has no such event"),
        ["worker_not_registered"] = (404, "The worker is not registered"),
        ["session_archived"] = (410, "The run is archived"),
        ["runbook_retired"] = (409, "The runbook is retired"),
        ["cluster_upgrading"] = (409, "Not every host and worker is upgraded"),
        ["runbook_follows_source"] = (409, "The runbook comes from a repository"),
        ["runbook_used"] = (409, "The runbook has run"),
        ["already_held"] = (409, "It is held already"),
        ["method_not_allowed"] = (405, "The method does not fit the address"),
        ["ticket_busy"] = (409, "The ticket has a live session"),
        ["already_decided"] = (409, "The approval was decided before"),
        ["not_awaiting_approval"] = (409, "Nothing awaits approval here"),
        ["digest_mismatch"] = (409, "What will run is not what was seen"),
        ["already_voted"] = (409, "This voter has voted"),
        ["approval_expired"] = (409, "The approval has expired"),
        ["investigation_closed"] = (409, "The investigation is closed"),
        ["commands_running"] = (409, "Commands of the investigation have not ended"),
        ["changes_held_targets"] = (409, "The paused run holds what this would change"),
        ["not_paused"] = (409, "The session is not paused"),
        ["no_question"] = (409, "The question is not open"),
        ["answer_invalid"] = (409, "The answer does not fit the question"),
        ["question_open"] = (409, "The run waits for an answer"),
        ["already_ended"] = (409, "The session has ended"),
        ["stale_assignment"] = (409, "The assignment is not the current one"),
        ["channel_closed"] = (409, "The worker's channel has ended"),
        ["lease_replayed"] = (409, "The credentials were handed out before"),
        ["credential_error"] = (409, "A credential cannot be had"),
        ["worker_has_sessions"] = (409, "The worker still has sessions"),
        ["idempotency_in_progress"] = (409, "The first request with this key still runs"),
        ["review_open"] = (409, "A review is open"),
        ["schedule_running"] = (409, "A run of the schedule has not ended"),
        ["host_in_use"] = (409, "Other hosts are reached through it"),
        ["retry_plan_outdated"] = (409, "The retry plan is outdated"),
        ["too_many_tokens"] = (409, "The account has enough tokens"),
        ["token_ended"] = (409, "The token is no longer in force"),
        ["already_confirmed"] = (409, "It was confirmed before"),
        ["break_glass_over"] = (409, "Its time is over"),
        ["already_reviewed"] = (409, "It was reviewed before"),
        ["nothing_to_review"] = (409, "It was never in force"),
        ["version_conflict"] = (412, "The stored version is another one"),
        ["body_too_large"] = (413, "The body is too large"),
        ["range_not_satisfiable"] = (416, "The file has no such bytes"),
        ["file_too_large"] = (413, "The file is too large"),
        ["files_full"] = (507, "There is no room for the file"),
        ["unsupported_media_type"] = (415, "The content type is not supported"),
        ["idempotency_key_reused"] = (422, "The key was used with another request"),
        ["runbook_not_derivable"] = (422, "No single runbook matches the ticket"),
        ["environment_profile_not_derivable"] = (422, "The runbook is for several environments"),
        ["validation_mode_not_allowed"] = (422, "The validation mode is not allowed"),
        ["inputs_invalid"] = (422, "The inputs do not fit the runbook"),
        ["condition_too_costly"] = (422, "A condition exceeds the cost limit"),
        ["secret_in_command"] = (422, "The command contains a secret"),
        ["emergency_refused"] = (422, "You may not make this change alone"),
        ["quorum_unsatisfiable"] = (422, "Nobody could give the approvals"),
        ["policy_denied"] = (422, "Policy refuses it"),
        ["rollback_required"] = (422, "A rollback is mandatory"),
        ["environment_not_allowed"] = (422, "The runbook is not for this environment"),
        ["unknown_credential"] = (422, "There is no such credential"),
        ["credential_scope"] = (422, "The credential has no value for this environment"),
        ["hosts_invalid"] = (422, "Hosts of a step cannot be had"),
        ["jump_host_invalid"] = (422, "The jump hosts do not lead to the host"),
        ["accounts_full"] = (422, "No more accounts are possible"),
        ["inventory_full"] = (422, "The inventory holds no more hosts"),
        ["sources_full"] = (422, "There are no more sources possible"),
        ["hooks_full"] = (422, "There are no more hooks possible"),
        ["schedules_full"] = (422, "There are as many schedules as there may be"),
        ["hosts_not_imported"] = (422, "The file cannot be imported"),
        ["rate_limited"] = (429, "Too many requests"),
        ["credential_store"] = (500, "The sealed store cannot be used"),
        ["internal_error"] = (500, "Something went wrong here"),
        ["unavailable"] = (503, "Not available for the moment"),
        ["overloaded"] = (503, "Not available for the moment"),
    }.ToFrozenDictionary();

    /// <summary>Every listed code.</summary>
    public static IEnumerable<string> Codes => Table.Keys;

    /// <summary>Status of a code.</summary>
    public static int StatusOf(string code) => Table.TryGetValue(code, out var row) ? row.Status : UnlistedStatus;

    /// <summary>Title of a code.</summary>
    public static string TitleOf(string code) => Table.TryGetValue(code, out var row) ? row.Title : "Not possible in this state";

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
