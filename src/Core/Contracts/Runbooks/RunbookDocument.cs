using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks;

/// <summary>A runbook's summary, as shown in lists.</summary>
[GenerateSerializer, Alias("cavra.runbook-summary"), Immutable]
public sealed record RunbookSummary(
    string RunbookId,
    string Title,
    string? Owner,
    int Version,
    string Digest,
    ImmutableArray<TargetEnvironment> Environments,
    int StepCount,
    DateTimeOffset UpdatedAt,
    string UpdatedBy,
    RunbookRetirement? Retired = null
)
{
    /// <summary>The repository that the runbook was synced from; null if a user saved it.</summary>
    [Id(10)] public RunbookOrigin? Origin { get; init; }

    /// <summary>The runbook's tags. Omitted if it has none.</summary>
    [Id(130), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public ImmutableArray<string>? Tags { get; init; }

    /// <summary>The credentials that the steps use. Not included in API responses.</summary>
    [Id(131), JsonIgnore] public ImmutableArray<string>? CredentialIds { get; init; }

    /// <summary>The runbooks whose steps this one contains.</summary>
    [Id(132), JsonIgnore] public ImmutableArray<string>? UsedRunbookIds { get; init; }

    /// <summary>The <see cref="Access.AccessTarget.Key"/> of each target that a step or an input's default names.</summary>
    [Id(133), JsonIgnore] public ImmutableArray<string>? TargetKeys { get; init; }
}

/// <summary>A stored runbook version, with its original text and its canonical JSON.</summary>
[GenerateSerializer, Alias("cavra.runbook-document"), Immutable]
public sealed record RunbookDocument(
    string RunbookId,
    int Version,
    string Digest,
    string Source,
    string ContentType,
    string CanonicalJson,
    DateTimeOffset CreatedAt,
    string CreatedBy
)
{
    /// <summary>The repository that this version was synced from; null if a user saved it.</summary>
    [Id(8)] public RunbookOrigin? Origin { get; init; }

    /// <summary>
    /// Whether this prod-only version was saved under a policy that gives it <c>prod-standard</c>. Other versions keep <c>prod-critical</c>.
    /// </summary>
    [Id(30), JsonIgnore] public bool AllowsStandardProfile { get; init; }

    /// <summary>Whether this version was saved under <c>runbook_failures: as_written</c>. Other versions keep prod's restrictions.</summary>
    [Id(700), JsonIgnore] public bool FollowsAuthor { get; init; }

    /// <summary>Whether this version was stored before release 1.0.0.</summary>
    [Id(530), JsonIgnore] public bool PredatesV1 { get; init; }

    /// <summary>The uploaded file whose name is the runbook's ID; null if the ID has another source.</summary>
    [Id(9)] public string? NamingFile { get; init; }
}

/// <summary>A request to save a runbook. <paramref name="RunbookId"/> comes from the URL path and must match any ID in the document.</summary>
[GenerateSerializer, Alias("cavra.put-runbook"), Immutable]
public sealed record PutRunbook(Actor Actor, string RunbookId, string Text, string ContentType, string? IfMatch, string? TraceId)
{
    /// <summary>
    /// The proposal that this version accepts, or null. The version and the acceptance are saved atomically; neither is saved if the
    /// proposal was already decided.
    /// </summary>
    [Id(6)] public ProposalAcceptance? Accepts { get; init; }

    /// <summary>
    /// The digests of previously uploaded archives, keyed by the folder paths that the steps refer to; null if there are none.
    /// </summary>
    [Id(7)] public ImmutableSortedDictionary<string, string>? Folders { get; init; }

    /// <summary>The file from whose name the client derived the ID, or null. It cannot replace a runbook that came from elsewhere.</summary>
    [Id(8)] public string? NamingFile { get; init; }

    /// <summary>Whether <see cref="NamingFile"/> takes over the ID, regardless of where the current version came from.</summary>
    [Id(9)] public bool ShouldReplace { get; init; }

    /// <summary>Whether the request fails if the runbook exists.</summary>
    [Id(10)] public bool IsCreateOnly { get; init; }

    /// <summary>Whether the author lacks the admin role, and relies on an access entry.</summary>
    [Id(11)] public bool IsTeamEdit { get; init; }

    /// <summary>The digests that standing approvals bind, by grant ID.</summary>
    [Id(560)] public ImmutableArray<NamedValue> GrantedDigests { get; init; }

    /// <summary>Whether a new version is refused if it does not keep <see cref="GrantedDigests"/>.</summary>
    [Id(561)] public bool MustKeepGrants { get; init; }

    public Refusal CreateExistsRefusal() =>
        Refusal.Create(ApiError.VersionConflict, $"The runbook {RunbookId} already exists. Choose another ID, or edit that runbook.");
}

/// <summary>An admin's acceptance of a runbook proposal.</summary>
/// <param name="Notes">The admin's comment.</param>
[GenerateSerializer, Alias("cavra.proposal-acceptance"), Immutable]
public sealed record ProposalAcceptance(string ProposalId, string? Notes)
{
    /// <summary>Whether the owner of a single-person installation accepts the proposal alone.</summary>
    [Id(410)] public bool IsSelfApproved { get; init; }
}

/// <summary>The result of saving a runbook.</summary>
[GenerateSerializer, Alias("cavra.put-runbook-reply"), Immutable]
public sealed record PutRunbookReply(
    RunbookDocument? Document,
    bool Created,
    bool Unchanged,
    ImmutableArray<RunbookProblem> Problems,
    Refusal? Refusal
)
{
    /// <summary>The runbooks that include steps from an earlier version, such as <c>runbook rb-deploy</c>.</summary>
    [Id(5)] public ImmutableArray<string> UsedBy { get; init; }

    /// <summary>A warning about unedited scripts that get the default shell, or null.</summary>
    [Id(6)] public string? ShellWarning { get; init; }
}

/// <summary>The result of validating an unsaved runbook.</summary>
/// <param name="Problems">The validation errors; empty if the runbook is valid.</param>
/// <param name="Needs">The worker capabilities required by the runbook and by the runbooks that it uses.</param>
[GenerateSerializer, Alias("cavra.runbook-check"), Immutable]
public sealed record RunbookCheck(ImmutableArray<RunbookProblem> Problems, ImmutableArray<string> Needs)
{
    /// <summary>The source line of each step, in step order.</summary>
    [Id(2)] public ImmutableArray<int> Lines { get; init; }
}

/// <summary>A validation error and its position in the text. Lines and columns start at 1.</summary>
[GenerateSerializer, Alias("cavra.runbook-problem"), Immutable]
public sealed record RunbookProblem(int Line, int Column, string Path, string Message)
{
    /// <summary>A stable error code for problems that tools need to recognize; otherwise null.</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Code { get; init; }
}
