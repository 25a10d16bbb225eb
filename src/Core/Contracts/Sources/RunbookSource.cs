using System.Security.Cryptography;
using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Sources;

/// <summary>A git repository whose runbooks a tenant follows (docs/guides/git-repositories.md).</summary>
public sealed record RunbookSource : INamed<RunbookSource>
{
    /// <summary>The prefix of the subject under which a source stores runbooks and proposes policies.</summary>
    public const string SubjectPrefix = "source:";

    /// <summary>Most characters of a name.</summary>
    public const int MaxName = 64;

    /// <summary>Most sources of a tenant.</summary>
    public const int MaxSources = 50;

    /// <summary>Shortest time between two looks.</summary>
    public const int ShortestInterval = 5;

    /// <summary>Its name; unique within the tenant.</summary>
    public required string Name { get; init; }

    /// <summary>Where the repository is: <c>https://...</c>, <c>ssh://...</c> or <c>git@host:path</c>.</summary>
    public required string Url { get; init; }

    /// <summary>The branch or tag that is followed.</summary>
    public string Ref { get; init; } = "main";

    /// <summary>The folder with the runbooks; empty for the whole repository.</summary>
    public string Path { get; init; } = "";

    /// <summary>Seconds between two looks.</summary>
    public int EverySeconds { get; init; } = 60;

    /// <summary>Id of the credential that reads the repository: a token, <c>user:token</c>, or an SSH key. Null where everybody may read.</summary>
    public string? Credential { get; init; }

    /// <summary>Over SSH: the keys that the server may show, each <c>TYPE BASE64</c>.</summary>
    public ImmutableArray<string> HostKeys { get; init; } = [];

    /// <summary>Who must have signed a commit: lines of an OpenSSH file of allowed signers, or PGP public keys. Null when nobody has to.</summary>
    public string? Signers { get; init; }

    /// <summary>A file of the repository that lists hosts, in a form that `cavra host import` reads; null for none.</summary>
    public string? Inventory { get; init; }

    /// <summary>For hosts whose environment the file does not say.</summary>
    public TargetEnvironment? Environment { get; init; }

    /// <summary>For hosts whose user the file does not say.</summary>
    public string? User { get; init; }

    /// <summary>For hosts that have no credential yet.</summary>
    public string? KeyCredential { get; init; }

    /// <summary>A file of the repository with the tenant's policy; a change of it waits for an admin. Null for none.</summary>
    public string? Policy { get; init; }

    /// <summary>The last part of the address that a push calls; random, for whoever knows it may make a host look.</summary>
    public string PushId { get; init; } = "";

    /// <summary>Where the repository's server may tell of a push, below the API's address.</summary>
    public string PushPath => "/pushes/" + PushId;

    /// <summary>How far it was followed; null before the first look.</summary>
    public SourceState? State { get; init; }

    /// <summary>Rises with every change.</summary>
    public long Version { get; init; }

    /// <summary>When it was changed last.</summary>
    public DateTimeOffset UpdatedAt { get; init; }

    /// <summary>Who changed it last.</summary>
    public string UpdatedBy { get; init; } = "";

    /// <summary>Whose it is; not part of the answer.</summary>
    [JsonIgnore]
    public TenantId Tenant { get; init; }

    /// <inheritdoc/>
    public RunbookSource Stamped(TenantId tenant, long version, DateTimeOffset at, string by) =>
        this with { Tenant = tenant, Version = version, UpdatedAt = at, UpdatedBy = by };

    /// <summary>Computes the SHA-256 digest of the signers; null when the source requires no signature.</summary>
    public string? ComputeSignersDigest() => Signers is null ? null : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Signers)));

    /// <summary>Whether a text may be a name: a letter or digit first, then letters, digits, dot, dash, underscore.</summary>
    public static bool IsName(string text) =>
        text.Length is > 0 and <= MaxName && char.IsAsciiLetterOrDigit(text[0])
        && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');
}

/// <summary>How far a source was followed.</summary>
public sealed record SourceState
{
    /// <summary>The version of the source that this is about.</summary>
    public long SourceVersion { get; init; }

    /// <summary>The commit whose runbooks are stored; null before the first.</summary>
    public RepositoryCommit? Commit { get; init; }

    /// <summary>Digest of the signers that this commit was verified against; absent when there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SignersDigest { get; init; }

    /// <summary>When it was taken.</summary>
    public DateTimeOffset? TakenAt { get; init; }

    /// <summary>How many runbooks it has.</summary>
    public int Runbooks { get; init; }

    /// <summary>How many hosts its inventory has.</summary>
    public int Hosts { get; init; }

    /// <summary>The proposal in which its policy waits for an admin; null when it is in force, was declined, or there is none.</summary>
    public string? PolicyProposal { get; init; }

    /// <summary>Files of YAML in the folder that are no runbooks: they have no <c>runbook_id</c>.</summary>
    public ImmutableArray<string> LeftOut { get; init; } = [];

    /// <summary>Why the newest commit was not taken; null when it was.</summary>
    public SourceProblem? Problem { get; init; }
}

/// <summary>A commit.</summary>
/// <param name="Id">Its full hash.</param>
/// <param name="Author">Who wrote it, as the commit says.</param>
/// <param name="Subject">The first line of its message.</param>
/// <param name="At">When it was made, as the commit says.</param>
public sealed record RepositoryCommit(string Id, string Author, string Subject, DateTimeOffset At);

/// <summary>Why a commit was not taken. What was taken before stays.</summary>
/// <param name="Code">Stable.</param>
/// <param name="Detail">For people.</param>
/// <param name="Since">When it began.</param>
public sealed record SourceProblem(string Code, string Detail, DateTimeOffset Since)
{
    /// <summary>The commit; null when none could be read.</summary>
    public RepositoryCommit? Commit { get; init; }

    /// <summary>What is wrong in its files.</summary>
    public ImmutableArray<FileProblem> Files { get; init; } = [];
}

/// <summary>A problem in a file, with its place (line and column from 1).</summary>
[GenerateSerializer, Alias("cavra.file-problem"), Immutable]
public sealed record FileProblem(string Path, int Line, int Column, string Message)
{
    /// <summary>Most that are kept of a commit.</summary>
    public const int Most = 50;

    /// <summary>The same problem, in a file of a repository.</summary>
    public static FileProblem Of(string path, RunbookProblem problem) =>
        new(path, problem.Line, problem.Column, problem.Path.Length > 0 ? $"{problem.Path}: {problem.Message}" : problem.Message);

    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Path}:{Line}:{Column}: {Message}");
}

/// <summary>Sources in memory.</summary>
public interface ISourceDirectory : IRegistryDirectory<RunbookSource>
{
    /// <summary>Those of all tenants.</summary>
    IReadOnlyCollection<RunbookSource> All { get; }

    /// <summary>The one whose server calls this address; null when there is none.</summary>
    RunbookSource? Pushed(string pushId);
}
