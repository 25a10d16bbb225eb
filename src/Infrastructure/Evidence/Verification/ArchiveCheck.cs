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
internal sealed class ArchiveCheck
{
    // How many bytes to read past a bundle's signed length, so that the error can describe what was added.
    private const int Beyond = 1 << 20;

    private readonly IReadOnlyCollection<EvidencePublicKey> _trusted;
    private readonly List<Finding> _findings = [];
    private readonly List<string> _notes = [];
    private readonly List<string> _warnings = [];
    private readonly SignedMembers _members;
    private readonly List<string> _bundles;
    private readonly List<AnchoredChain> _chains = [];
    private readonly ChainHashes? _hashes;
    private readonly RunReading? _reading;
    private ImmutableArray<BreakGlassItem> _breakGlasses = [];
    private ImmutableArray<PolicyProposal> _policyChanges = [];
    private bool _isTrusted = true;

    /// <summary>Creates a verifier for the files of an archive.</summary>
    /// <param name="hashes">Stores the chain hashes for comparison with anchor files. Null if there are no anchor files.</param>
    /// <param name="reading">Receives each verified session. May be null.</param>
    public ArchiveCheck(
        List<(string Name, ZipArchiveEntry Entry)> files,
        IReadOnlyCollection<EvidencePublicKey> trusted,
        ChainHashes? hashes,
        RunReading? reading
    )
    {
        (_trusted, _hashes, _reading) = (trusted, hashes, reading);
        _bundles = [.. files.Select(f => f.Name).Where(n => MemberNames.ReadBundle(n) is not null)];
        _members = new(files, "an archive", IsKnown, _findings);
    }

    /// <summary>The event chains of the archive's bundles, for comparison with anchor files.</summary>
    public IReadOnlyCollection<AnchoredChain> Chains => _chains;

    /// <summary>Returns whether the files form an archive instead of a single bundle.</summary>
    public static bool Is(List<(string Name, ZipArchiveEntry Entry)> files) =>
        files.Exists(f => f.Name == MemberNames.Runs || MemberNames.ReadBundle(f.Name) is not null);

    public CheckResult Run()
    {
        if (_findings.Count == 0 && !_members.Has(MemberNames.Manifest) && !_members.Has(MemberNames.Signature)) return Unlisted();
        var (manifest, verdict) = _members.Manifest(b => ArchiveManifest.Read(b), m => m.Kid, _trusted);
        if (verdict == Verdict.Intact)
        {
            _members.Listed(manifest!.Members);
            foreach (var member in manifest.Members) Member(member, manifest);
            foreach (var run in manifest.Runs.Where(r => r.File != MemberNames.Bundle(r.SessionId)))
                _notes.Add($"run {run.SessionId}: its bundle is not in the archive; it is stored at {run.File}");
            verdict = Judge(Verdict.Intact);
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

    private static bool IsKnown(string name) =>
        name is MemberNames.Manifest or MemberNames.Signature or MemberNames.Runs or MemberNames.BreakGlasses or MemberNames.Policies
        || MemberNames.ReadBundle(name) is not null;

    private Verdict Judge(Verdict otherwise) => _findings.Count == 0 ? otherwise : _isTrusted ? Verdict.Tampered : Verdict.NotTrusted;

    /// <summary>Verifies an archive from an earlier release, which has signed bundles but no signed list of runs.</summary>
    private CheckResult Unlisted()
    {
        foreach (var name in _bundles)
        {
            using var content = _members.Open(name);
            Bundle(name, content, null, long.MaxValue);
        }

        _notes.Add(
            $"{_bundles.Count} bundles; completeness cannot be verified because there is no signed list of runs ({MemberNames.Runs} is not signed)");
        return new(Judge(Verdict.Unlisted), [.. _findings]) { Notes = [.. _notes], Warnings = [.. _warnings] };
    }

    private void Member(ManifestMember member, ArchiveManifest manifest)
    {
        var isBundle = MemberNames.ReadBundle(member.Name) is not null;
        using var content = _members.Open(member, isBundle ? Beyond : 1);
        if (content is null) return;
        if (isBundle) Bundle(member.Name, content, manifest.TenantId, member.Bytes + Beyond);
        else if (member.Name == MemberNames.BreakGlasses) _breakGlasses = Items<BreakGlassItem>(content, member);
        else if (member.Name == MemberNames.Policies) _policyChanges = Items<PolicyProposal>(content, member);
        else content.Drain();
        if (SignedMembers.Difference(content, member) is { } difference) _findings.Add(new(member.Name, difference));
    }

    /// <summary>Deserializes a JSON list. Returns an empty list if the content differs from what was signed.</summary>
    private static ImmutableArray<T> Items<T>(MemberStream content, ManifestMember member)
    {
        using var bytes = new MemoryStream();
        content.CopyTo(bytes);
        return SignedMembers.Difference(content, member) is not null ? []
            : JsonSerializer.Deserialize<ImmutableArray<T>>(bytes.ToArray(), WireJson.Options);
    }

    private void Bundle(string name, MemberStream content, string? tenant, long most)
    {
        // Copy to a temporary file, because a ZIP file is read from its end and needs a seekable stream.
        using var file = UnnamedFile.Open();
        content.CopyTo(file);
        // The bundle is much longer than its signed length and was only partly read, so it cannot be opened.
        if (content.Length >= most) return;
        file.Position = 0;
        try
        {
            using var zip = new ZipArchive(file, ZipArchiveMode.Read, leaveOpen: true);
            var check = new BundleCheck(PackedFiles.Of(zip), _trusted, _hashes, _reading);
            var result = check.Run();
            _warnings.AddRange(result.Warnings);
            _isTrusted &= result.Verdict != Verdict.NotTrusted;
            _findings.AddRange(result.Findings.Select(f => f with { Where = $"{name}, {f.Where}" }));
            if (result.Manifest is { } run && (run.SessionId != MemberNames.ReadBundle(name) || (tenant is not null && run.TenantId != tenant)))
                _findings.Add(new(name, $"is the bundle of run {run.SessionId} of tenant {run.TenantId}"));
            else if (check.Chain is { } chain) _chains.Add(chain);
        }
        catch (InvalidDataException e)
        {
            _findings.Add(new(name, "cannot be read: " + e.Message));
        }
    }
}
