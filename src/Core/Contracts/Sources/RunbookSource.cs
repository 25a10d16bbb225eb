using System.Security.Cryptography;
using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Sources;

/// <summary>A Git repository from which a tenant syncs runbooks (docs/guides/importing-runbooks.md).</summary>
public sealed record RunbookSource : IRegistryItem<RunbookSource>
{
    /// <summary>The prefix of the subject under which a source stores runbooks and proposes policies.</summary>
    public const string SubjectPrefix = "source:";

    public const int MaxNameLength = 64;

    public const int MaxSourcesPerTenant = 50;

    public const int MinPollIntervalSeconds = 5;

    /// <summary>The repository's name, unique within the tenant.</summary>
    public required string Name { get; init; }

    /// <summary>The repository URL: <c>https://...</c>, <c>ssh://...</c> or <c>git@host:path</c>.</summary>
    public required string Url { get; init; }

    /// <summary>What to sync: a branch, a tag, a full ref name, <c>HEAD</c> or a full commit ID.</summary>
    public string Ref { get; init; } = "main";

    /// <summary>The directory that contains the runbooks; empty for the whole repository.</summary>
    public string Path { get; init; } = "";

    /// <summary>The polling interval, in seconds.</summary>
    public int EverySeconds { get; init; } = 60;

    /// <summary>
    /// The ID of the credential used to read the repository: a token, <c>user:token</c>, or an SSH key. Null for a public repository.
    /// </summary>
    public string? Credential { get; init; }

    /// <summary>For SSH URLs, the accepted host keys of the Git server, each as <c>TYPE BASE64</c>.</summary>
    public ImmutableArray<string> HostKeys { get; init; } = [];

    /// <summary>
    /// The trusted commit signers, as lines of an OpenSSH allowed signers file or as PGP public keys. Null if commits do not need a
    /// signature.
    /// </summary>
    public string? Signers { get; init; }

    /// <summary>The path of a host inventory file in the repository, in a format that <c>cavra host import</c> reads; null for none.</summary>
    public string? Inventory { get; init; }

    /// <summary>The default environment for hosts that the inventory file lists without one.</summary>
    public TargetEnvironment? Environment { get; init; }

    /// <summary>The default user for hosts that the inventory file lists without one.</summary>
    public string? User { get; init; }

    /// <summary>The default key credential for hosts that do not have one yet.</summary>
    public string? KeyCredential { get; init; }

    /// <summary>Whether the inventory takes over hosts that were added manually or imported from another source; absent if not.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Adopt { get; init; }

    /// <summary>The path of the tenant's policy file in the repository; null for none. An admin must accept each change to the file.</summary>
    public string? Policy { get; init; }

    /// <summary>The last segment of the push webhook URL. It is random because anyone who knows it can trigger a sync.</summary>
    public string PushId { get; init; } = "";

    /// <summary>The path that the Git server calls to report a push, relative to the API's base URL.</summary>
    public string PushPath => "/pushes/" + PushId;

    /// <summary>The sync status; null before the first sync.</summary>
    public SourceState? State { get; init; }

    /// <summary>The version number, which increases with every change.</summary>
    public long Version { get; init; }

    /// <summary>When the repository's configuration was last updated.</summary>
    public DateTimeOffset UpdatedAt { get; init; }

    /// <summary>The user who last updated the repository's configuration.</summary>
    public string UpdatedBy { get; init; } = "";

    /// <summary>The owning tenant. Not included in API responses.</summary>
    [JsonIgnore]
    public TenantId Tenant { get; init; }

    /// <inheritdoc/>
    public RunbookSource WithUpdateMetadata(TenantId tenant, long version, DateTimeOffset at, string by) =>
        this with { Tenant = tenant, Version = version, UpdatedAt = at, UpdatedBy = by };

    /// <summary>Computes the SHA-256 digest of the signers; null when the source requires no signature.</summary>
    public string? ComputeSignersDigest() => Signers is null ? null : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Signers)));

    /// <summary>
    /// Returns true if the text starts with a letter or digit and contains only letters, digits, dots, hyphens and underscores.
    /// </summary>
    public static bool IsValidName(string text) =>
        text.Length is > 0 and <= MaxNameLength && char.IsAsciiLetterOrDigit(text[0])
        && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');
}

/// <summary>The sync status of a repository.</summary>
public sealed record SourceState
{
    /// <summary>The version of the repository configuration that this status refers to.</summary>
    public long SourceVersion { get; init; }

    /// <summary>The last commit that was imported; null before the first import.</summary>
    public RepositoryCommit? Commit { get; init; }

    /// <summary>The full name of the ref that the commit was read from, such as <c>refs/tags/v1</c>; absent if unknown.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Ref { get; init; }

    /// <summary>The URL of the repository that the commit was read from; absent if unknown.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Url { get; init; }

    /// <summary>Digest of the signers that this commit was verified against; absent when there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SignersDigest { get; init; }

    /// <summary>When the commit was imported.</summary>
    public DateTimeOffset? TakenAt { get; init; }

    /// <summary>The number of runbooks in the commit.</summary>
    public int Runbooks { get; init; }

    /// <summary>The number of hosts in the commit's inventory file.</summary>
    public int Hosts { get; init; }

    /// <summary>
    /// The ID of the open proposal for the commit's policy file; null if that policy is active, was declined or does not exist.
    /// </summary>
    public string? PolicyProposal { get; init; }

    /// <summary>Skipped paths in the runbook directory: YAML files without a <c>runbook_id</c>, and unusable links and submodules.</summary>
    public ImmutableArray<string> LeftOut { get; init; } = [];

    /// <summary>The skipped hosts, and the scripts that policy denies or that need two approvers; absent when there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<string> Warnings { get; init; }

    /// <summary>The reason the newest commit was not imported; null if it was imported.</summary>
    public SourceProblem? Problem { get; init; }
}

/// <summary>A Git commit.</summary>
/// <param name="Id">The full commit hash.</param>
/// <param name="Author">The author recorded in the commit.</param>
/// <param name="Subject">The first line of the commit message.</param>
/// <param name="At">The time recorded in the commit.</param>
public sealed record RepositoryCommit(string Id, string Author, string Subject, DateTimeOffset At);

/// <summary>The reason a commit was not imported. Previously imported content remains in place.</summary>
/// <param name="Code">A stable error code.</param>
/// <param name="Detail">A human-readable explanation.</param>
/// <param name="Since">When the problem first occurred.</param>
public sealed record SourceProblem(string Code, string Detail, DateTimeOffset Since)
{
    /// <summary>The affected commit; null if no commit could be read.</summary>
    public RepositoryCommit? Commit { get; init; }

    /// <summary>The validation errors in the commit's files.</summary>
    public ImmutableArray<FileProblem> Files { get; init; } = [];
}

/// <summary>A validation error and its position in a file. Lines and columns start at 1.</summary>
[GenerateSerializer, Alias("cavra.file-problem"), Immutable]
public sealed record FileProblem(string Path, int Line, int Column, string Message)
{
    /// <summary>The maximum number of problems stored for a commit.</summary>
    public const int MaxPerCommit = 50;

    public static FileProblem FromRunbookProblem(string path, RunbookProblem problem) =>
        new(path, problem.Line, problem.Column, problem.Path.Length > 0 ? $"{problem.Path}: {problem.Message}" : problem.Message);

    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Path}:{Line}:{Column}: {Message}");
}

/// <summary>An in-memory cache of the configured Git repositories.</summary>
public interface ISourceDirectory : IRegistryDirectory<RunbookSource>
{
    /// <summary>The repositories of all tenants.</summary>
    IReadOnlyCollection<RunbookSource> All { get; }

    /// <summary>Returns the source with this push ID, or null if there is none.</summary>
    RunbookSource? FindByPushId(string pushId);
}
