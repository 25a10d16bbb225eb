using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks;

/// <summary>A runbook in a list.</summary>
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
    /// <summary>The repository that brought it; null when a person stored it.</summary>
    [Id(10)] public RunbookOrigin? Origin { get; init; }
}

/// <summary>A stored version: its text as given, and its canonical JSON.</summary>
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
    /// <summary>The repository that brought it; null when a person stored it.</summary>
    [Id(8)] public RunbookOrigin? Origin { get; init; }
}

/// <summary>A document to store. <paramref name="RunbookId"/> is the path's id and must agree with the body's.</summary>
[GenerateSerializer, Alias("cavra.put-runbook"), Immutable]
public sealed record PutRunbook(Actor Actor, string RunbookId, string Text, string ContentType, string? IfMatch, string? TraceId)
{
    /// <summary>The proposal that the version accepts: either both are stored or, when it was decided meanwhile, none. Null for none.</summary>
    [Id(6)] public ProposalAcceptance? Accepts { get; init; }

    /// <summary>Digests of archives that are stored already, by the paths of folders that its steps name; null for none.</summary>
    [Id(7)] public ImmutableSortedDictionary<string, string>? Folders { get; init; }
}

/// <summary>That an admin accepts a proposal.</summary>
/// <param name="Notes">What that person said.</param>
[GenerateSerializer, Alias("cavra.proposal-acceptance"), Immutable]
public sealed record ProposalAcceptance(string ProposalId, string? Notes);

/// <summary>How the store went.</summary>
[GenerateSerializer, Alias("cavra.put-runbook-reply"), Immutable]
public sealed record PutRunbookReply(
    RunbookDocument? Document,
    bool Created,
    bool Unchanged,
    ImmutableArray<RunbookProblem> Problems,
    Refusal? Refusal
)
{
    /// <summary>Runbooks that hold an earlier version's steps, such as <c>runbook rb-deploy</c>; default when a former release answers.</summary>
    [Id(5)] public ImmutableArray<string> UsedBy { get; init; }
}

/// <summary>What is known of a document that nobody has stored.</summary>
/// <param name="Problems">What is wrong; empty when it is good.</param>
/// <param name="Needs">Capabilities that a worker must have, with those of the runbooks that it uses.</param>
[GenerateSerializer, Alias("cavra.runbook-check"), Immutable]
public sealed record RunbookCheck(ImmutableArray<RunbookProblem> Problems, ImmutableArray<string> Needs)
{
    /// <summary>The line at which each step was written, in the order of their numbers. Hosts of earlier releases send none.</summary>
    [Id(2)] public ImmutableArray<int> Lines { get; init; }
}

/// <summary>A problem with its place in the text (line and column from 1).</summary>
[GenerateSerializer, Alias("cavra.runbook-problem"), Immutable]
public sealed record RunbookProblem(int Line, int Column, string Path, string Message)
{
    /// <summary>A stable code where tools have to tell this problem from others; null for the rest.</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Code { get; init; }
}
