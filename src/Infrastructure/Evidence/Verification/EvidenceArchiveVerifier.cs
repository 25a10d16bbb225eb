using System.IO.Compression;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Policy;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Evidence.Verification;

/// <summary>
/// Verifies an evidence archive: that it contains exactly the bundles in its signed list of runs, and that each bundle and <c>runs.csv</c>
/// are intact.
/// </summary>
internal sealed class EvidenceArchiveVerifier
{
    // How many bytes to read past a bundle's signed length, so that the error can describe what was added.
    private const int MaxExtraBytes = 1 << 20;

    private readonly IReadOnlyCollection<EvidencePublicKey> _trustedKeys;
    private readonly List<VerificationFinding> _findings = [];
    private readonly List<string> _notes = [];
    private readonly List<string> _warnings = [];
    private readonly SignedZipReader _members;
    private readonly List<string> _bundleNames;
    private readonly List<AnchoredChain> _chains = [];
    private readonly ChainHashFileStore? _hashes;
    private readonly VerifiedSessionObserver? _observer;
    private ImmutableArray<BreakGlassItem> _breakGlasses = [];
    private ImmutableArray<PolicyProposal> _policyChanges = [];
    private bool _isTrusted = true;

    /// <summary>Creates a verifier for the files of an archive.</summary>
    /// <param name="hashes">Stores the chain hashes for comparison with anchor files. Null if there are no anchor files.</param>
    /// <param name="observer">Receives each verified session. May be null.</param>
    public EvidenceArchiveVerifier(
        List<(string Name, ZipArchiveEntry Entry)> files,
        IReadOnlyCollection<EvidencePublicKey> trustedKeys,
        ChainHashFileStore? hashes,
        VerifiedSessionObserver? observer
    )
    {
        (_trustedKeys, _hashes, _observer) = (trustedKeys, hashes, observer);
        _bundleNames = [.. files.Select(f => f.Name).Where(n => EvidenceMemberNames.ParseBundleName(n) is not null)];
        _members = new(files, "an archive", IsAllowedInArchive, _findings);
    }

    /// <summary>The event chains of the archive's bundles, for comparison with anchor files.</summary>
    public IReadOnlyCollection<AnchoredChain> Chains => _chains;

    /// <summary>Returns whether the files form an archive instead of a single bundle.</summary>
    public static bool IsArchive(List<(string Name, ZipArchiveEntry Entry)> files) =>
        files.Exists(f => f.Name == EvidenceMemberNames.SessionList || EvidenceMemberNames.ParseBundleName(f.Name) is not null);

    public EvidenceVerificationResult Verify()
    {
        if (_findings.Count == 0 && !_members.ContainsMember(EvidenceMemberNames.Manifest) && !_members.ContainsMember(EvidenceMemberNames.Signature))
            return VerifyLegacyArchive();
        var (manifest, verdict) = _members.ReadAndVerifyManifest(b => ArchiveManifest.Parse(b), m => m.Kid, _trustedKeys);
        if (verdict == EvidenceVerdict.Intact)
        {
            _members.ReportUnlistedMembers(manifest!.Members);
            foreach (var member in manifest.Members) VerifyMember(member, manifest);
            foreach (var session in manifest.Runs.Where(r => r.File != EvidenceMemberNames.GetBundleName(r.SessionId)))
                _notes.Add($"run {session.SessionId}: its bundle is not in the archive; it is stored at {session.File}");
            verdict = ComputeVerdict(EvidenceVerdict.Intact);
        }

        return new(verdict, [.. _findings])
        {
            Archive = manifest,
            BreakGlasses = _breakGlasses,
            PolicyChanges = _policyChanges,
            Notes = [.. _notes],
            Warnings = [.. _warnings],
            KeyId = manifest?.Kid,
        };
    }

    private static bool IsAllowedInArchive(string name) =>
        name is EvidenceMemberNames.Manifest or EvidenceMemberNames.Signature or EvidenceMemberNames.SessionList or EvidenceMemberNames.BreakGlasses
            or EvidenceMemberNames.PolicyChangeList
        || EvidenceMemberNames.ParseBundleName(name) is not null;

    private EvidenceVerdict ComputeVerdict(EvidenceVerdict cleanVerdict) =>
        _findings.Count == 0 ? cleanVerdict : _isTrusted ? EvidenceVerdict.Tampered : EvidenceVerdict.NotTrusted;

    /// <summary>Verifies an archive from an earlier release, which has signed bundles but no signed list of runs.</summary>
    private EvidenceVerificationResult VerifyLegacyArchive()
    {
        foreach (var name in _bundleNames)
        {
            using var content = _members.OpenUnsignedMember(name);
            VerifyBundle(name, content, null, long.MaxValue);
        }

        _notes.Add(
            $"{_bundleNames.Count} bundles; completeness cannot be verified because there is no signed list of runs ({EvidenceMemberNames.SessionList} is not signed)");
        return new(ComputeVerdict(EvidenceVerdict.Unlisted), [.. _findings]) { Notes = [.. _notes], Warnings = [.. _warnings] };
    }

    private void VerifyMember(ManifestMember member, ArchiveManifest manifest)
    {
        var isBundle = EvidenceMemberNames.ParseBundleName(member.Name) is not null;
        using var content = _members.OpenSignedMember(member, isBundle ? MaxExtraBytes : 1);
        if (content is null) return;
        if (isBundle) VerifyBundle(member.Name, content, manifest.TenantId, member.Bytes + MaxExtraBytes);
        else if (member.Name == EvidenceMemberNames.BreakGlasses) _breakGlasses = ReadVerifiedList<BreakGlassItem>(content, member);
        else if (member.Name == EvidenceMemberNames.PolicyChangeList) _policyChanges = ReadVerifiedList<PolicyProposal>(content, member);
        else content.ReadToEnd();
        if (SignedZipReader.FindMismatch(content, member) is { } difference) _findings.Add(new(member.Name, difference));
    }

    /// <summary>Deserializes a JSON list. Returns an empty list if the content differs from what was signed.</summary>
    private static ImmutableArray<T> ReadVerifiedList<T>(BoundedHashingReadStream content, ManifestMember member)
    {
        using var bytes = new MemoryStream();
        content.CopyTo(bytes);
        return SignedZipReader.FindMismatch(content, member) is not null ? []
            : JsonSerializer.Deserialize<ImmutableArray<T>>(bytes.ToArray(), WireJson.Options);
    }

    private void VerifyBundle(string name, BoundedHashingReadStream content, string? tenant, long maxLength)
    {
        // Copy to a temporary file, because a ZIP file is read from its end and needs a seekable stream.
        using var file = UnlinkedTempFile.Create();
        content.CopyTo(file);
        // The bundle is much longer than its signed length and was only partly read, so it cannot be opened.
        if (content.Length >= maxLength) return;
        file.Position = 0;
        try
        {
            using var zip = new ZipArchive(file, ZipArchiveMode.Read, leaveOpen: true);
            var verifier = new SessionBundleVerifier(ZipEntryNormalizer.GetNormalizedEntries(zip), _trustedKeys, _hashes, _observer);
            var result = verifier.Verify();
            _warnings.AddRange(result.Warnings);
            _isTrusted &= result.Verdict != EvidenceVerdict.NotTrusted;
            _findings.AddRange(result.Findings.Select(f => f with { Location = $"{name}, {f.Location}" }));
            if (result.Manifest is { } manifest
                && (manifest.SessionId != EvidenceMemberNames.ParseBundleName(name) || (tenant is not null && manifest.TenantId != tenant)))
                _findings.Add(new(name, $"is the bundle for run {manifest.SessionId} in tenant {manifest.TenantId}"));
            else if (verifier.Chain is { } chain) _chains.Add(chain);
        }
        catch (InvalidDataException e)
        {
            _findings.Add(new(name, "cannot be read: " + e.Message));
        }
    }
}
