using System.IO.Compression;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Signing;

namespace Cavra.Actors.Evidence.Verification;

/// <summary>
/// Reads the members of a signed ZIP file. No content can be trusted until the manifest's signature has been verified with a trusted key.
/// </summary>
internal sealed class SignedZipReader
{
    private const int MaxEntries = 50_000;
    private const int MaxManifestBytes = 16 << 20;
    private const int MaxSignatureBytes = 1024;

    private readonly List<VerificationFinding> _findings;
    private readonly Dictionary<string, ZipArchiveEntry> _entries = new(StringComparer.Ordinal);

    /// <summary>Indexes the files of a ZIP file and records a finding for each unexpected or duplicate name.</summary>
    public SignedZipReader(
        List<(string Name, ZipArchiveEntry Entry)> files, string kind, Func<string, bool> isAllowedName, List<VerificationFinding> findings)
    {
        _findings = findings;
        if (files.Count > MaxEntries)
        {
            findings.Add(new("zip", $"has {files.Count} files; {kind} can have at most {MaxEntries}"));
            return;
        }

        foreach (var (name, entry) in files)
        {
            if (!isAllowedName(name))
                findings.Add(new(JsonSerializer.Serialize(name.Length > 200 ? name[..200] : name), $"does not belong in {kind}"));
            else if (!_entries.TryAdd(name, entry)) findings.Add(new(name, "appears twice"));
        }
    }

    public bool ContainsMember(string name) => _entries.ContainsKey(name);

    /// <summary>
    /// Reads the manifest and verifies its signature against the trusted keys. If verification fails, records a finding and returns the
    /// corresponding verdict.
    /// </summary>
    public (T? Manifest, EvidenceVerdict Verdict) ReadAndVerifyManifest<T>(
        Func<byte[], T?> parse, Func<T, string> getKeyId, IReadOnlyCollection<EvidencePublicKey> trustedKeys)
        where T : class
    {
        if (
            _findings.Count > 0
            || ReadAllBytes(EvidenceMemberNames.Manifest, MaxManifestBytes) is not { } bytes
            || ReadAllBytes(EvidenceMemberNames.Signature, MaxSignatureBytes) is not { } signature
        )
            return (null, EvidenceVerdict.Tampered);
        if (parse(bytes) is not { } manifest)
        {
            _findings.Add(new(EvidenceMemberNames.Manifest, "is not a valid evidence manifest"));
            return (null, EvidenceVerdict.Tampered);
        }

        if (trustedKeys.FirstOrDefault(k => k.KeyId == getKeyId(manifest)) is not { } key)
        {
            var trustedKeyIds = trustedKeys.Count == 0 ? "none" : string.Join(", ", trustedKeys.Select(k => k.KeyId));
            _findings.Add(new(EvidenceMemberNames.Manifest, $"is signed with key {getKeyId(manifest)}; trusted keys: {trustedKeyIds}"));
            return (manifest, EvidenceVerdict.NotTrusted);
        }

        if (key.VerifySignature(bytes, signature)) return (manifest, EvidenceVerdict.Intact);
        _findings.Add(new(EvidenceMemberNames.Manifest,
            $"modified, or signed by someone else: {EvidenceMemberNames.Signature} is not a valid signature by key {key.KeyId}"));
        return (manifest, EvidenceVerdict.Tampered);
    }

    /// <summary>Records a finding for each member that the manifest does not list.</summary>
    public void ReportUnlistedMembers(IEnumerable<ManifestMember> members)
    {
        var listed = members.Select(m => m.Name).ToHashSet(StringComparer.Ordinal);
        foreach (var name in _entries.Keys.Where(
            n => n is not (EvidenceMemberNames.Manifest or EvidenceMemberNames.Signature) && !listed.Contains(n)))
            _findings.Add(new(name, "was added after signing: the manifest does not list it"));
    }

    /// <summary>Opens a member that the manifest lists. Records a finding and returns null if it is missing.</summary>
    /// <param name="maxExtraBytes">The maximum number of bytes to read past the signed length.</param>
    public BoundedHashingReadStream? OpenSignedMember(ManifestMember member, int maxExtraBytes = 1)
    {
        if (_entries.TryGetValue(member.Name, out var entry))
            return new(entry, member.Bytes, maxExtraBytes);
        _findings.Add(new(member.Name, "is missing"));
        return null;
    }

    /// <summary>Opens a member that has no signed length. Reading is limited to about twice its compressed size.</summary>
    public BoundedHashingReadStream OpenUnsignedMember(string name) => new(_entries[name], (2 * _entries[name].CompressedLength) + (1 << 20));

    /// <summary>Returns how a fully read member differs from its signed length or hash, or null if it matches.</summary>
    public static string? FindMismatch(BoundedHashingReadStream content, ManifestMember member) =>
        content.Length != member.Bytes
            ? $"edited: {(content.Length > member.Bytes ? "longer" : "shorter")} than the {member.Bytes} bytes that were signed"
        : content.Hash != member.Sha256 ? "edited: its content does not match the signed checksum"
        : null;

    /// <summary>Reads an entire member into memory. Records a finding and returns null if it is missing or too long.</summary>
    public byte[]? ReadAllBytes(string name, int maxBytes)
    {
        if (!_entries.TryGetValue(name, out var entry))
        {
            _findings.Add(new(name, "is missing"));
            return null;
        }

        using var content = new BoundedHashingReadStream(entry, maxBytes);
        using var bytes = new MemoryStream();
        content.CopyTo(bytes);
        if (bytes.Length <= maxBytes) return bytes.ToArray();
        _findings.Add(new(name, $"is longer than {maxBytes} bytes"));
        return null;
    }
}
