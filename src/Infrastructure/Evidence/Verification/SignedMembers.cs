using System.IO.Compression;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Signing;

namespace Cavra.Actors.Evidence.Verification;

/// <summary>
/// Reads the members of a signed ZIP file. No content can be trusted until the manifest's signature has been verified with a trusted key.
/// </summary>
internal sealed class SignedMembers
{
    private const int EntryLimit = 50_000;
    private const int ManifestLimit = 16 << 20;
    private const int SignatureLimit = 1024;

    private readonly List<Finding> _findings;
    private readonly Dictionary<string, ZipArchiveEntry> _entries = new(StringComparer.Ordinal);

    /// <summary>Indexes the files of a ZIP file and records a finding for each unexpected or duplicate name.</summary>
    public SignedMembers(List<(string Name, ZipArchiveEntry Entry)> files, string kind, Func<string, bool> isKnown, List<Finding> findings)
    {
        _findings = findings;
        if (files.Count > EntryLimit)
        {
            findings.Add(new("zip", $"has {files.Count} files; {kind} can have at most {EntryLimit}"));
            return;
        }

        foreach (var (name, entry) in files)
        {
            if (!isKnown(name)) findings.Add(new(JsonSerializer.Serialize(name.Length > 200 ? name[..200] : name), $"does not belong in {kind}"));
            else if (!_entries.TryAdd(name, entry)) findings.Add(new(name, "appears twice"));
        }
    }

    public bool Has(string name) => _entries.ContainsKey(name);

    /// <summary>
    /// Reads the manifest and verifies its signature against the trusted keys. If verification fails, records a finding and returns the
    /// corresponding verdict.
    /// </summary>
    public (T? Manifest, Verdict Verdict) Manifest<T>(Func<byte[], T?> read, Func<T, string> keyId, IReadOnlyCollection<EvidencePublicKey> trusted)
        where T : class
    {
        if (
            _findings.Count > 0
            || Small(MemberNames.Manifest, ManifestLimit) is not { } bytes
            || Small(MemberNames.Signature, SignatureLimit) is not { } signature
        )
            return (null, Verdict.Tampered);
        if (read(bytes) is not { } manifest)
        {
            _findings.Add(new(MemberNames.Manifest, "is not a valid evidence manifest"));
            return (null, Verdict.Tampered);
        }

        if (trusted.FirstOrDefault(k => k.KeyId == keyId(manifest)) is not { } key)
        {
            var known = trusted.Count == 0 ? "none" : string.Join(", ", trusted.Select(k => k.KeyId));
            _findings.Add(new(MemberNames.Manifest, $"is signed with key {keyId(manifest)}; trusted keys: {known}"));
            return (manifest, Verdict.NotTrusted);
        }

        if (key.Verify(bytes, signature)) return (manifest, Verdict.Intact);
        _findings.Add(new(MemberNames.Manifest,
            $"modified, or signed by someone else: {MemberNames.Signature} is not a valid signature by key {key.KeyId}"));
        return (manifest, Verdict.Tampered);
    }

    /// <summary>Records a finding for each member that the manifest does not list.</summary>
    public void Listed(IEnumerable<ManifestMember> members)
    {
        var listed = members.Select(m => m.Name).ToHashSet(StringComparer.Ordinal);
        foreach (var name in _entries.Keys.Where(n => n is not (MemberNames.Manifest or MemberNames.Signature) && !listed.Contains(n)))
            _findings.Add(new(name, "was added: the manifest does not list it"));
    }

    /// <summary>Opens a member that the manifest lists. Records a finding and returns null if it is missing.</summary>
    /// <param name="beyond">The maximum number of bytes to read past the signed length.</param>
    public MemberStream? Open(ManifestMember member, int beyond = 1)
    {
        if (_entries.TryGetValue(member.Name, out var entry)) return new(entry, member.Bytes, beyond);
        _findings.Add(new(member.Name, "is missing"));
        return null;
    }

    /// <summary>Opens a member that has no signed length. Reading is limited to about twice its compressed size.</summary>
    public MemberStream Open(string name) => new(_entries[name], (2 * _entries[name].CompressedLength) + (1 << 20));

    /// <summary>Returns how a fully read member differs from its signed length or hash, or null if it matches.</summary>
    public static string? Difference(MemberStream content, ManifestMember member) =>
        content.Length != member.Bytes ? $"edited: {(content.Length > member.Bytes ? "longer" : "shorter")} than the {member.Bytes} bytes that were signed"
        : content.Hash != member.Sha256 ? "edited: its content does not match the signed checksum"
        : null;

    /// <summary>Reads an entire member into memory. Records a finding and returns null if it is missing or too long.</summary>
    public byte[]? Small(string name, int limit)
    {
        if (!_entries.TryGetValue(name, out var entry))
        {
            _findings.Add(new(name, "is missing"));
            return null;
        }

        using var content = new MemberStream(entry, limit);
        using var bytes = new MemoryStream();
        content.CopyTo(bytes);
        if (bytes.Length <= limit) return bytes.ToArray();
        _findings.Add(new(name, $"is longer than {limit} bytes"));
        return null;
    }
}
