using System.Diagnostics.CodeAnalysis;

namespace Cavra.Actors.Wire;

/// <summary>
/// A stable error code with its HTTP status and title. Messages and stored data contain only <see cref="Value"/>, so an instance converts to a
/// string implicitly and can be compared with one.
/// </summary>
public sealed record ApiError
{
    private const int DefaultStatus = 409;
    private const string DefaultTitle = "Not allowed in the current state";

    // Must precede the codes, because static fields are initialized in declaration order.
    private static readonly Dictionary<string, ApiError> Declared = new(StringComparer.Ordinal);

    public static readonly ApiError MalformedBody = Declare("malformed_body", 400, "Malformed request body");
    public static readonly ApiError NeedsTerminal = Declare("needs_terminal", 422, "The command works only at a terminal");
    public static readonly ApiError StateNotKept = Declare("state_not_kept", 422, "The line depends on shell state that Cavra cannot keep");
    public static readonly ApiError ValidationFailed = Declare("validation_failed", 400, "Invalid request");

    public static readonly ApiError Unauthorized = Declare("unauthorized", 401, "Authentication required");

    public static readonly ApiError AccountBudgetUsed = Declare("account_budget_used", 403, "The service account has reached its run limit");
    public static readonly ApiError AccountDisabled = Declare("account_disabled", 403, "The service account is disabled");
    public static readonly ApiError AccountExpired = Declare("account_expired", 403, "The service account has expired");
    public static readonly ApiError AccountScope = Declare("account_scope", 403, "The request is outside the service account's scope");
    public static readonly ApiError AgentsStopped = Declare("agents_stopped", 403, "All AI agents are stopped");
    public static readonly ApiError Forbidden = Declare("forbidden", 403, "Permission denied");
    public static readonly ApiError InsecureTransport = Declare("insecure_transport", 403, "Secure connection required");
    public static readonly ApiError NotAuthor = Declare("not_author", 403, "You are not the author of this comment");
    public static readonly ApiError NotEligible = Declare("not_eligible", 403, "You are not an eligible approver");
    public static readonly ApiError OriginNotAllowed = Declare("origin_not_allowed", 403, "Origin not allowed");
    public static readonly ApiError PersonRequired = Declare("person_required", 403, "This action must be performed by a human user");
    public static readonly ApiError RestoreUnconfirmed = Declare("restore_unconfirmed", 403, "A restore waits for its confirmation");
    public static readonly ApiError RoleNotHeld = Declare("role_not_held", 403, "You do not have the selected role");
    public static readonly ApiError SelfApproval = Declare("self_approval", 403, "You cannot approve your own run");
    public static readonly ApiError ConfirmationRequired = Declare("confirmation_required", 403, "Confirm this request in the browser");
    public static readonly ApiError SelfConfirm = Declare("self_confirm", 403, "You cannot confirm your own request");
    public static readonly ApiError SelfReview = Declare("self_review", 403, "You cannot review your own break-glass request");
    public static readonly ApiError JoinTokenInvalid = Declare("join_token_invalid", 403, "The join token is used or has expired");
    public static readonly ApiError WorkerMismatch = Declare("worker_mismatch", 403, "The certificate belongs to a different worker");

    public static readonly ApiError NoSuchEvent = Declare("no_such_event", 404, "Event not found");
    public static readonly ApiError NoSuchFile = Declare("no_such_file", 404, "Artifact not found");
    public static readonly ApiError NoSuchHost = Declare("no_such_host", 404, "The step does not run on this host");
    public static readonly ApiError NoSuchStep = Declare("no_such_step", 404, "Step not found");
    public static readonly ApiError NotFound = Declare("not_found", 404, "Not found");
    public static readonly ApiError RunbookNotFound = Declare("runbook_not_found", 404, "Runbook not found");
    public static readonly ApiError WorkerNotRegistered = Declare("worker_not_registered", 404, "The worker is not registered");

    public static readonly ApiError MethodNotAllowed = Declare("method_not_allowed", 405, "Method not allowed");

    public static readonly ApiError AlreadyConfirmed = Declare("already_confirmed", 409, "The request was already confirmed");
    public static readonly ApiError AlreadyDecided = Declare("already_decided", 409, "The approval has already been decided");
    public static readonly ApiError AlreadyEnded = Declare("already_ended", 409, "The run has already finished");
    public static readonly ApiError AlreadyExists = Declare("already_exists", 409, "The run already exists");
    public static readonly ApiError AlreadyHeld = Declare("already_held", 409, "A legal hold already exists");
    public static readonly ApiError AlreadyReviewed = Declare("already_reviewed", 409, "The request was already reviewed");
    public static readonly ApiError AlreadyVoted = Declare("already_voted", 409, "You have already voted");
    public static readonly ApiError AnswerInvalid = Declare("answer_invalid", 409, "Invalid answer");
    public static readonly ApiError ApprovalExpired = Declare("approval_expired", 409, "The approval has expired");
    public static readonly ApiError GrantNotOffered = Declare("grant_not_offered", 409, "The request offers no grant");
    public static readonly ApiError EmergencyLoginLimited = Declare("emergency_login_limited", 403, "An emergency login cannot do this");
    public static readonly ApiError BreakGlassOver = Declare("break_glass_over", 409, "The break-glass request has expired");
    public static readonly ApiError ChangesHeldTargets = Declare("changes_held_targets", 409,
        "The change affects a target that is locked by the paused run");
    public static readonly ApiError ChannelClosed = Declare("channel_closed", 409, "The worker's connection is closed");
    public static readonly ApiError ChannelConfigured = Declare("channel_configured", 409, "The channel is defined in the configuration file");
    public static readonly ApiError ClusterUpgrading = Declare("cluster_upgrading", 409, "Cluster upgrade in progress");
    public static readonly ApiError CommandsRunning = Declare("commands_running", 409, "Commands are still running in the investigation");
    public static readonly ApiError ConditionInvalid = Declare("condition_invalid", 409, "A step's condition cannot be evaluated");
    public static readonly ApiError CredentialError = Declare("credential_error", 409, "Credential unavailable");
    public static readonly ApiError DigestMismatch = Declare("digest_mismatch", 409, "The step has changed since you reviewed it");
    public static readonly ApiError ConnectorNotTestable = Declare("connector_not_testable", 409, "The connector cannot send a test notification");
    public static readonly ApiError EnrollmentDisabled = Declare("enrollment_disabled", 409, "Worker enrollment is not available");
    public static readonly ApiError HostScanFailed = Declare("host_scan_failed", 409, "The host's keys could not be fetched");
    public static readonly ApiError HostInUse = Declare("host_in_use", 409, "The host is in use as a jump host");
    public static readonly ApiError IdempotencyInProgress =
        Declare("idempotency_in_progress", 409, "A request with this idempotency key is in progress");
    public static readonly ApiError InvestigationClosed = Declare("investigation_closed", 409, "The investigation is closed");
    public static readonly ApiError LeaseReplayed = Declare("lease_replayed", 409, "The credentials were already issued");
    public static readonly ApiError MalformedFrame = Declare("malformed_frame", 409, "Invalid worker message");
    public static readonly ApiError NoQuestion = Declare("no_question", 409, "The question is not open");
    public static readonly ApiError NothingToTakeOver = Declare("nothing_to_take_over", 409, "The run does not need a lock of a paused run");
    public static readonly ApiError EndNotConfirmed = Declare("end_not_confirmed", 409, "A command of the paused run may still be running");
    public static readonly ApiError TargetLocked = Declare("target_locked", 409, "Another run holds a lock that was taken over from this run");
    public static readonly ApiError NoSuchConflict = Declare("no_such_conflict", 409, "The rollback does not have this conflict");
    public static readonly ApiError NotAwaitingApproval = Declare("not_awaiting_approval", 409, "No approval is pending");
    public static readonly ApiError NotPaused = Declare("not_paused", 409, "The run is not paused");
    public static readonly ApiError NotReadOnly = Declare("not_read_only", 409, "The command is not proven to be read-only");
    public static readonly ApiError NothingToRetry = Declare("nothing_to_retry", 409, "There is no step to retry");
    public static readonly ApiError NothingToReview = Declare("nothing_to_review", 409, "Break-glass access was never activated");
    public static readonly ApiError NothingToRollBack = Declare("nothing_to_roll_back", 409, "There is no step to roll back");
    public static readonly ApiError NothingToUndo = Declare("nothing_to_undo", 409, "The run has no automatic changes that can be undone");
    public static readonly ApiError OutOfOrder = Declare("out_of_order", 409, "Step output arrived out of order");
    public static readonly ApiError PolicyChanged = Declare("policy_changed", 409, "The active policy has changed");
    public static readonly ApiError PolicyCustomized = Declare("policy_customized", 409, "The policy cannot be switched to a preset automatically");
    public static readonly ApiError PolicyInFile = Declare("policy_in_file", 409, "The policy is managed in a file");
    public static readonly ApiError ProposalDecided = Declare("proposal_decided", 409, "The proposal was already accepted or declined");
    public static readonly ApiError QuestionOpen = Declare("question_open", 409, "The run is waiting for an answer");
    public static readonly ApiError QueueFull = Declare("queue_full", 409, "The run queue is full");
    public static readonly ApiError RetryPlanOutdated = Declare("retry_plan_outdated", 409, "The retry plan is outdated");
    public static readonly ApiError ReviewOpen = Declare("review_open", 409, "An earlier break-glass request must be reviewed first");
    public static readonly ApiError RollbackRunning = Declare("rollback_running", 409, "A rollback is in progress");
    public static readonly ApiError RunbookFollowsSource = Declare("runbook_follows_source", 409, "The runbook is managed in a repository");
    public static readonly ApiError RunbookIdTaken = Declare("runbook_id_taken", 409, "The file's name is the ID of a different runbook");
    public static readonly ApiError RunbookRetired = Declare("runbook_retired", 409, "The runbook is archived");
    public static readonly ApiError RunbookUsed = Declare("runbook_used", 409, "The runbook has run history and cannot be deleted");
    public static readonly ApiError ScheduleRunning = Declare("schedule_running", 409, "The schedule has an active run");
    public static readonly ApiError StaleAssignment = Declare("stale_assignment", 409, "The worker's run assignment is no longer valid");
    public static readonly ApiError StepRejected = Declare("step_rejected", 409, "Resuming the run would skip a rejected step");
    public static readonly ApiError TicketBusy = Declare("ticket_busy", 409, "The ticket already has an active run");
    public static readonly ApiError TokenEnded = Declare("token_ended", 409, "The token has expired or was revoked");
    public static readonly ApiError TooManyComments = Declare("too_many_comments", 409, "Comment limit reached");
    public static readonly ApiError TooManyProposals = Declare("too_many_proposals", 409, "Too many open proposals");
    public static readonly ApiError TooManyTokens = Declare("too_many_tokens", 409, "Token limit reached");
    public static readonly ApiError Unreachable = Declare("unreachable", 409, "The worker is not connected to the server");
    public static readonly ApiError UserConflict = Declare("user_conflict", 409, "The change does not fit the user's current state");
    public static readonly ApiError UsersExternal = Declare("users_external", 409, "This server has no built-in accounts");
    public static readonly ApiError WorkerHasSessions = Declare("worker_has_sessions", 409, "The worker still has active runs");

    public static readonly ApiError SessionArchived = Declare("session_archived", 410, "The run is archived");

    public static readonly ApiError VersionConflict = Declare("version_conflict", 412, "Version conflict");

    public static readonly ApiError BodyTooLarge = Declare("body_too_large", 413, "Request body too large");
    public static readonly ApiError FileTooLarge = Declare("file_too_large", 413, "File too large");

    public static readonly ApiError UnsupportedMediaType = Declare("unsupported_media_type", 415, "Unsupported content type");

    public static readonly ApiError RangeNotSatisfiable = Declare("range_not_satisfiable", 416, "Range not satisfiable");

    public static readonly ApiError AccountsFull = Declare("accounts_full", 422, "Service account limit reached");
    public static readonly ApiError ChannelsFull = Declare("channels_full", 422, "Notification channel limit reached");
    public static readonly ApiError ConditionTooCostly = Declare("condition_too_costly", 422, "A condition is too expensive to evaluate");
    public static readonly ApiError CredentialScope = Declare("credential_scope", 422, "The credential has no value for this environment");
    public static readonly ApiError EmergencyRefused = Declare("emergency_refused", 422, "Emergency change not allowed");
    public static readonly ApiError EnvironmentNotAllowed =
        Declare("environment_not_allowed", 422, "The runbook is not allowed in this environment");
    public static readonly ApiError EnvironmentProfileNotDerivable =
        Declare("environment_profile_not_derivable", 422, "An environment must be selected");
    public static readonly ApiError FolderMissing = Declare("folder_missing", 422, "A folder that the runbook needs has not been uploaded");
    public static readonly ApiError GrantUnbounded = Declare("grant_unbounded", 422, "The request for future runs must be narrowed");
    public static readonly ApiError GrantWouldEnd = Declare("grant_would_end", 409, "The edit would end a standing approval");
    public static readonly ApiError HooksFull = Declare("hooks_full", 422, "Webhook limit reached");
    public static readonly ApiError HostsInvalid = Declare("hosts_invalid", 422, "A step's hosts cannot be resolved");
    public static readonly ApiError HostsNotImported = Declare("hosts_not_imported", 422, "The file cannot be imported");
    public static readonly ApiError IdempotencyKeyReused =
        Declare("idempotency_key_reused", 422, "The idempotency key was used for a different request");
    public static readonly ApiError InputsInvalid = Declare("inputs_invalid", 422, "Invalid runbook inputs");
    public static readonly ApiError InventoryFull = Declare("inventory_full", 422, "Host limit reached");
    public static readonly ApiError JumpHostInvalid = Declare("jump_host_invalid", 422, "Invalid jump host configuration");
    public static readonly ApiError KubeClusterInvalid = Declare("kube_cluster_invalid", 422, "A step cannot use its Kubernetes cluster");
    public static readonly ApiError KubeClustersFull = Declare("kube_clusters_full", 422, "Kubernetes cluster limit reached");
    public static readonly ApiError DatabaseInvalid = Declare("database_invalid", 422, "A step cannot use its database");
    public static readonly ApiError DatabasesFull = Declare("databases_full", 422, "Database limit reached");
    public static readonly ApiError CloudsFull = Declare("clouds_full", 422, "Cloud limit reached");
    public static readonly ApiError LocalPath = Declare("local_path", 422, "A command names a path on the requester's machine");
    public static readonly ApiError TargetInvalid = Declare("target_invalid", 422, "A step cannot use its target");
    public static readonly ApiError DatabaseForbidden = Declare("database_forbidden", 403, "Not in a group that can query the database");
    public static readonly ApiError OutputPrivate = Declare("output_private", 403, "Only the requester, approvers and auditors can read this");
    public static readonly ApiError AccessDenied = Declare("access_denied", 403, "The target or runbook belongs to another team");
    public static readonly ApiError SecondAdminRequired = Declare("second_admin_required", 409, "The change is waiting for a second admin");
    public static readonly ApiError NoResult = Declare("no_result", 404, "The step has no stored SQL result");
    public static readonly ApiError WorkerPolicyDenied = Declare("worker_policy_denied", 422, "Denied by the policy of every eligible worker");
    public static readonly ApiError PolicyDenied = Declare("policy_denied", 422, "Denied by policy");
    public static readonly ApiError QuorumUnsatisfiable = Declare("quorum_unsatisfiable", 422, "Not enough eligible approvers");
    public static readonly ApiError RollbackRequired = Declare("rollback_required", 422, "A rollback is required");
    public static readonly ApiError RunbookNotDerivable = Declare("runbook_not_derivable", 422,
        "Cannot determine which runbook to use for the ticket");
    public static readonly ApiError SchedulesFull = Declare("schedules_full", 422, "Schedule limit reached");
    public static readonly ApiError SecretInCommand = Declare("secret_in_command", 422, "The command contains a secret");
    public static readonly ApiError SourcesFull = Declare("sources_full", 422, "Repository limit reached");
    public static readonly ApiError TicketRequired = Declare("ticket_required", 422, "A change needs a ticket");
    public static readonly ApiError UnknownCredential = Declare("unknown_credential", 422, "Credential not found");
    public static readonly ApiError ValidationModeNotAllowed = Declare("validation_mode_not_allowed", 422, "The approval mode is not allowed");

    public static readonly ApiError RateLimited = Declare("rate_limited", 429, "Too many requests");

    public static readonly ApiError CredentialStore = Declare("credential_store", 500, "The encrypted credential store is unavailable");
    public static readonly ApiError InternalError = Declare("internal_error", 500, "Internal server error");

    public static readonly ApiError Overloaded = Declare("overloaded", 503, "Service temporarily unavailable");
    public static readonly ApiError Unavailable = Declare("unavailable", 503, "Service temporarily unavailable");

    public static readonly ApiError FilesFull = Declare("files_full", 507, "File storage is full");

    private ApiError(string value, int status, string title) => (Value, Status, Title) = (value, status, title);

    /// <summary>All codes that this release declares.</summary>
    public static IReadOnlyCollection<ApiError> All => Declared.Values;

    /// <summary>The code as it is transmitted and stored, such as <c>not_found</c>.</summary>
    public string Value { get; }

    /// <summary>The HTTP status of a response with this code.</summary>
    public int Status { get; }

    /// <summary>The <c>title</c> of a problem document with this code.</summary>
    public string Title { get; }

    /// <summary>Returns <see cref="Value"/>.</summary>
    [return: NotNullIfNotNull(nameof(code))]
    public static implicit operator string?(ApiError? code) => code?.Value;

    /// <summary>
    /// Looks up a code that was received or stored. An unknown code, such as one from a newer server, keeps its value and gets status 409.
    /// </summary>
    public static ApiError FromWire(string value) => Declared.GetValueOrDefault(value) ?? new(value, DefaultStatus, DefaultTitle);

    /// <summary>Returns whether a received or stored code is one of the candidates.</summary>
    public static bool IsAnyOf(string? value, params ReadOnlySpan<ApiError> candidates) => value is not null && candidates.Contains(FromWire(value));

    /// <inheritdoc/>
    public override string ToString() => Value;

    private static ApiError Declare(string value, int status, string title)
    {
        var code = new ApiError(value, status, title);
        Declared.Add(value, code);
        return code;
    }
}
