namespace Cavra.Actors.Evidence.Verification;

/// <summary>The outcome of verifying evidence.</summary>
public enum EvidenceVerdict
{
    /// <summary>All content matches what was signed.</summary>
    Intact,

    /// <summary>The evidence was modified after it was signed.</summary>
    Tampered,

    /// <summary>The evidence is signed with an untrusted key, so none of its content can be relied on.</summary>
    NotTrusted,

    /// <summary>The file is not a complete bundle. It may be a different kind of file or a truncated copy.</summary>
    Unreadable,

    /// <summary>All bundles in the archive are intact, but there is no signed list of runs, so a bundle may be missing.</summary>
    Unlisted,
}

/// <summary>A problem found during verification. <paramref name="Location"/> names a member file and, optionally, an event in it.</summary>
public sealed record VerificationFinding(string Location, string Description);

/// <summary>The result of verifying an evidence bundle or archive.</summary>
public sealed record EvidenceVerificationResult(EvidenceVerdict Verdict, ImmutableArray<VerificationFinding> Findings)
{
    /// <summary>The manifest of a single bundle, or null if it could not be read.</summary>
    public Bundles.Manifest? Manifest { get; init; }

    /// <summary>The archive's manifest, or null if the file is not an archive or has no manifest.</summary>
    public Bundles.ArchiveManifest? Archive { get; init; }

    /// <summary>The break-glass grants in the archive's time range. Empty for a single bundle.</summary>
    public ImmutableArray<BreakGlass.BreakGlassItem> BreakGlasses { get; init; } = [];

    /// <summary>The policy changes in the archive's time range, plus the last change before it. Empty for a single bundle.</summary>
    public ImmutableArray<Policy.PolicyProposal> PolicyChanges { get; init; } = [];

    /// <summary>The ID of the key that signed the manifest.</summary>
    public string? KeyId { get; init; }

    /// <summary>Problems recorded in intact evidence, such as an unconfirmed revocation. They do not change the verdict.</summary>
    public ImmutableArray<string> Warnings { get; init; } = [];

    /// <summary>Human-readable notes about what was verified.</summary>
    public ImmutableArray<string> Notes { get; init; } = [];
}
