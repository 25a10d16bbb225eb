using Cavra.Actors.Cli.Login;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Wire;
using static Cavra.Actors.Wire.ApiError;

namespace Cavra.Actors.Cli.Refusals;

/// <summary>Maps each error code that a CLI user can meet to the commands that lead on from it.</summary>
internal static class NextStepCatalog
{
    private static readonly (ApiError[] Codes, Func<RefusedCommand, NextStep[]> GetSteps)[] Entries =
    [
        ([Unauthorized], r => [LogIn(r)]),
        ([Forbidden], r => [UseOwnInvestigation(r) ?? (r.IsDevelopment ? RetryAs(r, "all_roles") : r.Suggest("To see your roles", "whoami"))]),
        ([SelfApproval, NotEligible], r => [AskAnother(r, "approver")]),
        ([AccessDenied], r => [r.Suggest("To see each group's access", "access list")]),
        ([OutputPrivate], r => [r.IsDevelopment ? RetryAs(r, "auditor") : r.Retry("Ask the run's requester or an auditor to run")]),
        ([RestoreUnconfirmed], r => [r.SuggestLocal("To review and confirm the restore, run this as root on the server", "restore", "--confirm")]),
        ([SecondAdminRequired], r => [AcceptAccessProposal(r)]),
        ([ConfirmationRequired], r => [r.Retry("If the link expires, get a new one with")]),
        ([SelfConfirm], r => [AskAnother(r, "admin")]),
        ([SelfReview], r => [r.IsDevelopment ? RetryAs(r, "auditor") : r.Retry("Ask an auditor to run")]),
        ([RoleNotHeld], r => [r.Retry("To decide with the roles that you have", without: ["--role"])]),
        ([PersonRequired], r => [r.SuggestLocal("To log in as yourself, unset CAVRA_TOKEN and run", "login", ServerUrlParser.Format(r.Target.BaseUrl))]),
        ([InsecureTransport], r => [r.SuggestLocal("To use the server's HTTPS address", "login", "https://" + r.Target.BaseUrl.Host)]),
        ([AccountScope, AccountBudgetUsed, AccountDisabled, AccountExpired], r => [r.SuggestToAdmin("An admin can review the accounts with", "account list")]),
        ([UserConflict], r => [r.Suggest("To list the users", "user list")]),
        ([UsersExternal], r => [r.SuggestLocal("To see how a server is set up", "setup", "--help")]),
        ([AgentsStopped], r => [r.SuggestToAdmin("An admin can let agents work again with", "account resume-agents")]),
        ([TooManyTokens, TokenEnded], r => [r.Suggest("To see the account's tokens", "account show", r.Arguments.FirstOrDefault("ACCOUNT"))]),

        ([PolicyDenied], r => [ProposeAllowEntry(r)]),
        ([NotReadOnly, NeedsTerminal, StateNotKept], r => [ShowPolicy(r)]),
        ([RollbackRequired], AddRollback),
        ([TicketRequired], r => [r.FindOption("--ticket") is null ? ShowRunbook(r) : r.Retry("Replace TICKET in", ["--ticket", "TICKET"], ["--ticket"])]),
        ([InputsInvalid], r => [AddInputs(r)]),
        ([EnvironmentNotAllowed, EnvironmentProfileNotDerivable], ChooseEnvironment),
        ([HostsInvalid], r => [UseTargetEnvironment(r) ?? CorrectHost(r) ?? r.Suggest("To list the hosts", "host list")]),
        ([KubeClusterInvalid], r => [UseTargetEnvironment(r) ?? r.Suggest("To list the clusters", "kube list")]),
        ([DatabaseInvalid, DatabaseForbidden, DatabasesFull], r => [UseTargetEnvironment(r) ?? r.Suggest("To list the databases", "db list")]),
        ([TargetInvalid, CloudsFull], r => [UseTargetEnvironment(r) ?? r.Suggest("To list the clouds", "cloud list")]),
        ([LocalPath], r => [r.SuggestLocal("To see how to send a folder", "do", "--help")]),
        ([NoResult], r => [ShowRun(r, "To see the run's steps")]),
        ([UnknownCredential, CredentialScope], r => [PutCredential(r)]),
        ([SecretInCommand], r => [r.FindOption("--secret-file") is null ? PutCredential(r) : r.SuggestLocal("To see the options", "sql", "--help")]),
        ([CredentialError, CredentialStore], r => [r.SuggestToAdmin("An admin can check the credentials with", "credential list")]),
        ([ValidationModeNotAllowed], r => [r.Retry("To use the policy's approval mode", without: ["--mode"])]),
        ([QuorumUnsatisfiable], MeetQuorum),
        ([EmergencyRefused], r => [r.Retry("To request normal approval", without: ["--emergency"])]),
        ([WorkerPolicyDenied, QueueFull, Unreachable, WorkerNotRegistered], r => [r.Suggest("To see the workers", "worker list")]),
        ([RunbookNotFound, RunbookNotDerivable], r => r.Arguments is [var name] && Path.GetExtension(name) is ".yaml" or ".yml" or ".md"
            ? [r.SuggestToAdmin("To save this file as a runbook", "runbook apply", name)]
            : [r.Suggest("To list the runbooks", "runbook list")]),
        ([RunbookIdTaken], r => [r.Path == "runbook apply" ? r.Retry("If it is the same runbook", ["--replace"], ["--replace"]) : ShowRunbook(r)]),
        ([ConditionInvalid, ConditionTooCostly, RunbookFollowsSource], r => [ShowRunbook(r)]),
        ([FolderMissing], r => [r.SuggestToAdmin("To upload the runbook with its folders", "runbook apply", "FILE")]),
        ([RunbookRetired], r => [r.SuggestToAdmin("An admin can restore it with", "runbook restore", r.Runbook ?? "RUNBOOK", "--reason", "Still needed")]),
        ([RunbookUsed], r => [r.Suggest("To archive it, which prevents new runs", "runbook retire", r.Runbook ?? "RUNBOOK", "--reason", "No longer needed")]),
        ([IdempotencyKeyReused], r => [r.Retry("To send it as a new request", without: ["--idempotency-key"])]),

        ([TicketBusy, ScheduleRunning], r => [ShowRun(r, "To see the active run", RefusedCommand.NullIfEmpty(r.Problem.SessionId.ToText()))]),
        ([NotAwaitingApproval, ApprovalExpired, DigestMismatch, AlreadyVoted, GrantNotOffered],
            r => [r.Suggest("To see what is waiting for approval", "approvals")]),
        ([GrantUnbounded], r => [r.Suggest("To see how to narrow the request", "grant request", "--help")]),
        ([NothingToTakeOver, TargetLocked], r => [r.Suggest("To see what the run is waiting for", "run why", r.Run ?? "ID")]),
        ([EndNotConfirmed], r => [r.Suggest("When it has ended", "run takeover", r.Run ?? "ID", "--confirm-ended", "--reason", r.GetValue("--reason") ?? "Repair")]),
        ([NothingToUndo], r => [ShowRun(r, "To see what the run did")]),
        ([QuestionOpen, AnswerInvalid, NoQuestion], r => [ShowRun(r, "To see the run's question and how to answer it")]),
        ([StepRejected], r => [r.Suggest("To request approval again", "run retry", r.Run ?? "ID", "--reason", r.GetValue("--reason") ?? "Try again")]),
        (
            [
                AlreadyDecided, AlreadyEnded, AlreadyExists, NotPaused, NothingToRetry, NothingToRollBack, RollbackRunning, NoSuchConflict,
                NoSuchEvent, NotAuthor, TooManyComments, ChangesHeldTargets,
            ],
            r => [ShowRun(r, "To see the run's state")]
        ),
        ([NoSuchStep], r => [r.Suggest("To list the run's steps", "run steps", r.Run ?? "ID")]),
        ([NoSuchHost], r => [r.Suggest("To list the run's hosts", "run hosts", r.Run ?? "ID")]),
        (
            [NoSuchFile, RangeNotSatisfiable],
            r => r.Path is "do" or "shell"
                ? [r.SuggestLocal("To see how a command gets its input", r.Path, "--help")]
                : [r.Suggest("To list the run's artifacts", "run files", r.Run ?? "ID")]
        ),
        ([SessionArchived, FilesFull], r => [r.SuggestToAdmin("An admin can see what is kept with", "retention status")]),
        ([CommandsRunning], r => [r.Suggest("To find the active commands", "run list", r.Path == "do" ? [] : ["--ticket", GetTicket(r)])]),
        ([InvestigationClosed], r => [r.Suggest("To open a new one", "investigate", GetTicket(r), "--env", "ENV", "--reason", "Follow-up")]),

        ([PolicyChanged, PolicyInFile, PolicyCustomized], r => [ShowPolicy(r)]),
        ([ProposalDecided, TooManyProposals], r => [r.Suggest("To list the open proposals", $"{GetProposalKind(r)} proposal list")]),
        ([AlreadyConfirmed, AlreadyReviewed, BreakGlassOver, NothingToReview], r => [r.Suggest("To list the requests", "break-glass list")]),
        ([EmergencyLoginLimited], r => [r.SuggestLocal("To sign in normally", "login", ServerUrlParser.Format(r.Target.BaseUrl))]),
        ([ReviewOpen], r => [r.Suggest("Ask an auditor to run", "break-glass review", RefusedCommand.NullIfEmpty(r.Problem.BreakGlassId) ?? "ID", "--notes", "TEXT")]),
        ([AlreadyHeld], r => [r.Suggest("To list the holds", "retention holds")]),
        ([HostInUse], r =>
        [
            r.Suggest("To give a host another jump host", "host edit", "HOST", "--jump", "JUMP_HOST"),
            r.Suggest("To give a database another jump host", "db edit", "DATABASE", "--jump-host", "JUMP_HOST"),
        ]),
        ([JumpHostInvalid, InventoryFull], r => [r.Suggest("To list the hosts", "host list")]),
        ([HostScanFailed], r => [r.Suggest("To fetch the keys from this machine", "host scan", r.Arguments.FirstOrDefault("HOST"))]),
        ([HostsNotImported], r => [r.Retry("After you correct the file, check it with", ["--dry-run"], ["--dry-run"])]),
        ([WorkerHasSessions], r => [r.Suggest("To let its runs finish first", "worker drain", r.Arguments.FirstOrDefault("ID"), "--reason", "Removal")]),
        ([RetryPlanOutdated], r => [r.Suggest("To make a new plan", "assurance plan-retry")]),
        ([ChannelConfigured, ChannelsFull], r => [r.Suggest("To list the channels", "notification channel list")]),
        ([GrantWouldEnd], r => [r.Suggest("To list the standing approvals", "grant list")]),
        ([VersionConflict], r => [Replace(r)]),
        ([NotFound, AccountsFull, HooksFull, KubeClustersFull, SchedulesFull, SourcesFull, ConnectorNotTestable], r => [List(r, "To see what exists")]),
        ([ValidationFailed], r => [CheckFile(r) ?? r.SuggestLocal("To see the options", r.Path, "--help")]),
        ([BodyTooLarge, FileTooLarge, EnrollmentDisabled], r => [r.SuggestLocal("To see the options", r.Path, "--help")]),
        ([MalformedBody, MethodNotAllowed, UnsupportedMediaType], r => [r.Suggest("To check that this CLI matches the server's release", "cluster status")]),
        ([JoinTokenInvalid], r => [r.SuggestLocal("To create another token", "worker token", "--help")]),
        ([RateLimited], r => [r.Retry("Try again in a few seconds")]),
        // The request may have been applied, so repeating it is not safe.
        ([Unavailable, Overloaded, InternalError, IdempotencyInProgress], r => [List(r, "Before you try again, check whether it took effect")]),
    ];

    /// <summary>Returns the next steps for an error code, or none if the code is unknown.</summary>
    internal static NextStep[] FindSteps(string? code, RefusedCommand refused)
    {
        if (code is not null) return Array.Find(Entries, entry => IsAnyOf(code, entry.Codes)).GetSteps?.Invoke(refused) ?? [];
        return refused.MissingOption is { } name && refused.FindOption(name) is { } option
            ? [refused.Retry($"Replace {option.HelpName ?? "VALUE"} in", [name, option.HelpName ?? "VALUE"])]
            : [];
    }

    private static string GetProposalKind(RefusedCommand r) => r.Path.Split(' ')[0] is ("runbook" or "user") and var kind ? kind : "policy";

    private static NextStep LogIn(RefusedCommand r) => r.IsDevelopment
        ? r.SuggestLocal("The development token has expired or is from another instance. Restart the instance", "up")
        : r.SuggestLocal("Set CAVRA_TOKEN to a valid token for this server, or unset it and log in", "login", ServerUrlParser.Format(r.Target.BaseUrl));

    private static NextStep RetryAs(RefusedCommand r, string identity) => r.Retry("To act as another test user", ["--as", identity], ["--as"]);

    private static NextStep? UseOwnInvestigation(RefusedCommand r) => r.Cause.Kind != CauseKinds.PersonalInvestigation
        ? null
        : r.Retry("To use your own investigation", without: ["--ticket"]);

    private static NextStep AskAnother(RefusedCommand r, string role) => r.IsDevelopment
        ? RetryAs(r, r.GetValue("--as") == role + "2" ? role : role + "2")
        : r.Retry($"Ask another {(r.Path == "run answer" ? "person" : role)} to run", without: ["--token", "--context"]);

    private static NextStep AcceptAccessProposal(RefusedCommand r) => r.CanAcceptAlone
        ? r.Suggest("For the link to confirm it", "access proposal accept", r.Problem.ProposalId)
        : r.SuggestLocal("Ask another admin to run", "access proposal accept", r.Problem.ProposalId);

    private static NextStep[] MeetQuorum(RefusedCommand r)
    {
        List<NextStep> steps = [];
        if (r.GetValue("--mode") is not null) steps.Add(r.Retry("To use the policy's approval mode", without: ["--mode"]));
        // Only a shortage of approvers names the quorum. A preview omits it, so its problem can have any cause.
        var isShortage = r.Problem.Has("quorum");
        if (!isShortage && steps.Count == 0) steps.Add(ShowPolicy(r));
        if (isShortage || r.Preview.Exists)
            steps.Add(r.SuggestToAdmin("An admin can add an approver at your identity provider, or with", "user invite", "EMAIL", "--role", "approver"));
        return [.. steps];
    }

    private static NextStep ShowPolicy(RefusedCommand r) => r.SuggestToAdmin("An admin can read the active policy with", "policy show");

    private static NextStep ShowRunbook(RefusedCommand r) =>
        r.Runbook is { } id ? r.Suggest("To see the runbook", "runbook show", id) : r.Suggest("To list the runbooks", "runbook list");

    private static NextStep ShowRun(RefusedCommand r, string purpose, string? id = null) =>
        (id ?? r.Run) is { } run ? r.Suggest(purpose, "run show", run) : r.Suggest("To list the runs", "run list");

    private static string GetTicket(RefusedCommand r) => r.GetValue("--ticket") ?? (r.Path == "do" ? "TICKET" : r.Arguments.FirstOrDefault("TICKET"));

    private static NextStep List(RefusedCommand r, string purpose) => r.Suggest(purpose, r.Path.Split(' ') switch
    {
        [var noun, "proposal" or "channel", ..] words => $"{noun} {words[1]} list",
        ["host" or "kube" or "credential" or "worker" or "account" or "schedule" or "hook" or "source" or "runbook" or "notification" or "break-glass", ..]
            words => words[0] + " list",
        ["investigate" or "investigation", ..] => "investigation list",
        ["approve" or "reject" or "approval" or "approvals", ..] => "approvals",
        ["grant", ..] => "grant list --all",
        ["access", ..] => "access list",
        ["policy", ..] => "policy proposal list",
        ["retention", ..] => "retention holds",
        ["assurance", ..] => "assurance health",
        _ => "run list",
    });

    private static NextStep? CheckFile(RefusedCommand r) => r.Path switch
    {
        "runbook apply" => r.Suggest("To check your corrections without saving them", "runbook validate", r.Arguments),
        "policy propose" => r.SuggestLocal("To check your corrections without proposing them", "policy check", r.Arguments),
        _ => null,
    };

    private static NextStep Replace(RefusedCommand r) => r.FindOption("--replace") is not null && !r.CopyOptions("--replace").Any()
        ? r.Retry("To replace all of its settings", ["--replace"])
        : r.Retry("To apply your change to the current version");

    private static NextStep UseEnvironment(RefusedCommand r, string environment) =>
        r.Retry($"To use {environment}", ["--env", environment], ["--environment", "--profile"]);

    private static NextStep[] ChooseEnvironment(RefusedCommand r) => r.FindOption("--environment") is not null
        && (RefusedCommand.NullIfEmpty(r.Problem.Environments)?.Split(", ") ?? [.. r.Cause.Environments]) is [_, ..] choices
        ? [.. choices.Select(environment => UseEnvironment(r, environment))]
        : [ShowRunbook(r)];

    private static NextStep? UseTargetEnvironment(RefusedCommand r) =>
        r.FindOption("--environment") is not null && r.GetValue("--run") is null
        && r.Cause is { Kind: CauseKinds.WrongEnvironment, Environments: [var environment] }
            ? UseEnvironment(r, environment)
            : null;

    private static NextStep? CorrectHost(RefusedCommand r) =>
        r.Cause is { Kind: CauseKinds.UnknownTarget, Names: [var typed], Suggestion: { } meant } ? r.Correct(typed, meant) : null;

    private static NextStep PutCredential(RefusedCommand r)
    {
        var environment = r.Cause.Environments.FirstOrDefault() ?? (r.GetValue("--environment") ?? r.GetValue("--profile"))?.Split('-')[0];
        var step = r.SuggestToAdmin(
            "An admin can store the value in FILE with", "credential put", RefusedCommand.NullIfEmpty(r.Problem.Credentials)?.Split(',')[0] ?? "ID", "--env", environment ?? "ENV");
        return step with { Command = step.Command + " < FILE" };
    }

    private static NextStep AddInputs(RefusedCommand r)
    {
        if (r.FindOption("--input") is null || r.Cause.Kind != CauseKinds.MissingInputs)
            return ShowRunbook(r);
        var secrets = r.Cause.Names.Where(name => r.FindOption("--secret-file") is not null && SecretInputDetector.IsSecretLikeName(name)).ToList();
        var options = r.Cause.Names
            .SelectMany(IEnumerable<string> (name) => secrets.Contains(name) ? ["--secret-file", name + "=FILE"] : ["--input", name + "=VALUE"]);
        return r.Retry(secrets.Count == 0 ? "Replace VALUE in" : "Replace the words in capitals in", [.. options]);
    }

    private static NextStep[] AddRollback(RefusedCommand r)
    {
        if (r.Path == "sql")
            return
            [
                r.Retry("If a statement undoes it, replace SQL in", ["--rollback", "SQL"]),
                r.Retry("Otherwise, tell the approvers why there is none", ["--no-rollback", "No statement undoes it"]),
            ];
        if (r.Path != "do" || r.Arguments.Count == 0) return [ShowRunbook(r)];
        return
        [
            r.GetValue("--hosts") is null && r.Arguments[0].Split(' ')[0] is "kubectl" or "oc" or "helm"
                ? r.Retry("To restore the changed objects if it fails", ["--rollback", "auto"])
                : r.Retry("If a command undoes it, replace COMMAND in", ["--rollback", "COMMAND"]),
            r.Retry("Otherwise, tell the approvers why there is none", ["--no-rollback", "No command undoes it"]),
        ];
    }

    private static NextStep ProposeAllowEntry(RefusedCommand r)
    {
        // No allow-list entry overrides a deny rule, or replaces a destination in the step's `network`.
        if (r.Cause.Kind == CauseKinds.DenyRule) return ShowPolicy(r);
        if (r.Cause.Kind == CauseKinds.UndeclaredDestination && r.Path != "do") return ShowRunbook(r);
        if (r.Cause.Kind is CauseKinds.SudoOnWorker or CauseKinds.UndeclaredDestination && r.Path == "do" && r.GetValue("--hosts") is null)
            return r.Retry("To run it on a host, replace HOST in", ["--hosts", "HOST"]);
        var profile = r.Cause.Profile;
        string[]? subject = r is { Path: "do", Arguments: [_, ..] words }
            ? ["--command", JoinCommand(words), .. r.CopyOptions("--hosts", "--cluster", "--namespace", "--become", "--rollback")]
            : (r.File ?? r.Runbook) is { } runbook ? [runbook, .. r.CopyOptions("--input")] : null;
        if (!RefusalFormatter.HasUnlistedProgram(r.Problem) || profile is null || subject is null) return ShowPolicy(r);
        // For a prod-only runbook, the environment can select another profile than the one that was denied.
        string[] target = profile == "prod-critical" || (profile == "prod-standard" && subject[0] != "--command")
            ? ["--profile", profile]
            : ["--env", profile.Split('-')[0]];
        return r.SuggestToAdmin("An admin can propose the narrowest entry that allows it", "policy suggest", [.. subject, .. target, "--propose"]);
    }

    // As in `cavra do`, a single argument is already a shell command.
    private static string JoinCommand(List<string> words) => words is [var script] ? script : string.Join(' ', words.Select(ShellQuoting.Quote));
}
