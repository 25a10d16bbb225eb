using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>The checks that run on a change's target before its approval (ADR 47).</summary>
[GenerateSerializer, Alias("cavra.planned-inspection"), Immutable]
public sealed record UnnumberedPreview
{
    /// <summary>An inspection uses its step's frames, leases and certificates, with attempt numbers from this one.</summary>
    public const int FirstAttempt = 9001;

    /// <summary>The names that are never credential files.</summary>
    public static readonly ImmutableArray<string> PublicNames = ["*.pub", "authorized_keys*", "known_hosts*", "*.example", "*.sample", "*.crt"];

    /// <summary>The equivalent read, which policy has allowed.</summary>
    [Id(0)] public required StepCommand Command { get; init; }

    /// <summary>The files and users that the diff needs, including those of earlier commands. Empty if there is no diff.</summary>
    [Id(1)] public ImmutableArray<HostChangeItem> Items { get; init; } = [];

    /// <summary>The users that the inspection may switch to. The first one reads the files.</summary>
    [Id(2)] public ImmutableArray<string> Accounts { get; init; } = [];

    /// <summary>Whether no earlier change can affect the result. Unless it is an estimate, the command starts only if that is unchanged.</summary>
    [Id(3)] public bool IsBinding { get; init; }

    /// <summary>Whether the hosts check that they can save what the command changes.</summary>
    [Id(4)] public bool ChecksUndo { get; init; }

    /// <summary>Whether a refusal by sudo ends the run before the approval.</summary>
    [Id(5)] public bool RequiresSudo { get; init; }

    /// <summary>Whether the requester's read grant allows the switch of users.</summary>
    [Id(6)] public bool IsGranted { get; init; }

    /// <summary>Whether policy allows no read before the approval, so that the hosts are not asked.</summary>
    [Id(7)] public bool IsForbidden { get; init; }

    /// <summary>Whether policy treats reads through a root login as privileged.</summary>
    [Id(8)] public bool ProtectsRootLogins { get; init; }

    /// <summary>The policy's own patterns for credential files, whose content no diff shows.</summary>
    [Id(9)] public ImmutableArray<string> CredentialFiles { get; init; } = [];

    /// <summary>For a read: the files that must contain no credentials for a grant to cover it. Absent for a change.</summary>
    [Id(10), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<FileSearch> Searches { get; init; }

    /// <summary>Whether the inspection belongs to a <see cref="PreviewEstimate"/>, and so only informs.</summary>
    [Id(600), JsonIgnore] public bool IsEstimate { get; init; }

    /// <summary>The scripts that the command names. Absent if there are none.</summary>
    [Id(601), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<NamedScript> Scripts { get; init; }

    /// <summary>The user who reads the scripts, or null for the login user.</summary>
    [Id(602), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? ScriptReader { get; init; }

    /// <summary>The calls of rsync whose deletions a dry run lists. Absent if there are none.</summary>
    [Id(740), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<MirrorCall> Mirrors { get; init; }

    /// <summary>The namespace whose pods the command enters. The permission for that is checked before any approval request.</summary>
    [Id(784), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? EnteredNamespace { get; init; }

    /// <summary>Whether a target's objection is a warning for approvers, and does not fail the step before the approval. Default: false.</summary>
    [Id(1400), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool OnlyWarns { get; init; }

    /// <summary>Whether the command starts only if its scripts are the inspected ones.</summary>
    [JsonIgnore] public bool BindsScripts => !Scripts.IsDefault && Scripts.Any(script => script.Doubt is null);

    /// <summary>Whether policy allows a diff. Otherwise, the items only tell a Compose preview about queued edits.</summary>
    [JsonIgnore] public bool ShowsDiff => Command.Argv is ["cat", ..];

    /// <summary>Whether the inspection concerns only a grant, and so does not precede a person's approval.</summary>
    [JsonIgnore] public bool IsOnlyForGrant => !Searches.IsDefault && EnteredNamespace is null;

    public static bool IsAttempt(long attempt) => attempt >= FirstAttempt;
}

/// <summary>A local call of rsync that deletes what its source lacks.</summary>
/// <param name="Account">The user that it runs as, or null for the login user.</param>
/// <param name="Directory">The directory that it starts in, or null for the login directory.</param>
/// <param name="Arguments">Its arguments, without those that only change its output.</param>
[GenerateSerializer, Alias("cavra.mirror-call"), Immutable]
public sealed record MirrorCall(string? Account, string? Directory, ImmutableArray<string> Arguments);

/// <summary>The files that a read can print.</summary>
/// <param name="Path">An absolute path, or one that starts with <c>~</c>. It can contain <c>*</c> and <c>?</c>.</param>
/// <param name="IsRecursive">Whether the files below it are read too.</param>
/// <param name="Tests">The arguments of <c>find</c> that select those files.</param>
/// <param name="Grep">The arguments of <c>grep</c> that a file's content must match, or none.</param>
[GenerateSerializer, Alias("cavra.file-search"), Immutable]
public sealed record FileSearch(string Path, bool IsRecursive, ImmutableArray<string> Tests, ImmutableArray<string> Grep)
{
    /// <summary>Whether the read names exactly this file.</summary>
    [JsonIgnore] public bool IsNamedFile => !IsRecursive && !Path.AsSpan().ContainsAny('*', '?');
}
