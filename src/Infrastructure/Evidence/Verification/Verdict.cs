namespace Cavra.Actors.Evidence.Verification;

/// <summary>How a check of evidence ended.</summary>
public enum Verdict
{
    /// <summary>Everything is as it was signed.</summary>
    Intact,

    /// <summary>Something was changed.</summary>
    Tampered,

    /// <summary>It is signed with a key that is not among the trusted ones; nothing that it says counts.</summary>
    NotTrusted,

    /// <summary>It is no whole bundle: another file, or a copy that was cut off.</summary>
    Unreadable,

    /// <summary>An archive whose bundles are all intact, without a signed list of the runs that belong: one may be missing.</summary>
    Unlisted,
}

/// <summary>One thing that is wrong; <paramref name="Where"/> is a member, or a member and an event.</summary>
public sealed record Finding(string Where, string What);

/// <summary>The result of a check.</summary>
public sealed record CheckResult(Verdict Verdict, ImmutableArray<Finding> Findings)
{
    /// <summary>What the manifest says of a run's bundle; null when it cannot be read.</summary>
    public Bundles.Manifest? Manifest { get; init; }

    /// <summary>What the manifest says of an archive; null when it has none, or is none.</summary>
    public Bundles.ArchiveManifest? Archive { get; init; }

    /// <summary>The break-glasses of an archive's time; none for the bundle of a run.</summary>
    public ImmutableArray<BreakGlass.BreakGlassItem> BreakGlasses { get; init; } = [];

    /// <summary>The changes of policy of an archive's time, and the one before; none for the bundle of a run.</summary>
    public ImmutableArray<Policy.PolicyProposal> PolicyChanges { get; init; } = [];

    /// <summary>The key that the manifest is signed with.</summary>
    public string? KeyId { get; init; }

    /// <summary>Problems that intact evidence records, such as an unconfirmed revocation. They do not change the verdict.</summary>
    public ImmutableArray<string> Warnings { get; init; } = [];

    /// <summary>What was looked at, for people.</summary>
    public ImmutableArray<string> Notes { get; init; } = [];
}
