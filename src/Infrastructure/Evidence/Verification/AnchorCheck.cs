using Cavra.Actors.Evidence.Anchors;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Evidence.Verification;

/// <summary>
/// Verifies event chains against an anchor file. The file must be unmodified, and each head that it records for these sessions must be an
/// event in the chain. A head that is past a bundle's end but was anchored before the bundle was created shows that events were truncated
/// in the database.
/// </summary>
internal sealed class AnchorCheck(IReadOnlyCollection<AnchoredChain> chains, IReadOnlyCollection<EvidencePublicKey> trusted)
{
    private readonly List<Finding> _findings = [];
    private readonly Dictionary<SessionId, AnchoredChain> _bySession = chains.ToDictionary(c => c.Session);
    private readonly ILookup<string, AnchoredChain> _byCheckpoint = chains.ToLookup(c => c.Own.Text, StringComparer.Ordinal);
    private string _previous = AnchorLine.Genesis;
    private long _number;

    /// <summary>Verifies an anchor file, or an <c>anchor.json</c> saved from an earlier bundle, and returns the problems found.</summary>
    public ImmutableArray<Finding> Run(string path)
    {
        foreach (var chain in chains) chain.HasSeenOwn = false;
        using (var peek = Opened(path))
        {
            Span<byte> start = new byte[(int)Math.Min(peek.Length, AnchorLine.LengthLimit * 2)];
            peek.ReadExactly(start);
            if (AnchorMember.Read(start) is { } kept)
            {
                Line(kept, path, chained: false);
                return [.. _findings];
            }
        }

        var line = 0L;
        using var reader = new StreamReader(Opened(path), Encoding.UTF8);
        foreach (var text in BoundedLines.Of(reader, AnchorLine.LengthLimit))
        {
            line++;
            // Skip lines left incomplete by a crash. They have no valid signature.
            if (text is null || AnchorLine.Parse(text) is not { } anchor) continue;
            Line(anchor, $"{path}, line {line}", chained: true);
            if (_findings.Count > 0) return [.. _findings];
        }

        if (_number == 0)
        {
            _findings.Add(new(path, "is not an anchor file: it contains no checkpoints"));
            return [.. _findings];
        }

        var name = Path.GetFileName(path);
        if (chains.FirstOrDefault(c => c.File == name && !c.HasSeenOwn) is { } missing)
            _findings.Add(new(path, $"truncated or modified: the bundle's checkpoint (number {missing.Own.Number}) is missing"));
        return [.. _findings];
    }

    // Allow concurrent writers, because a running server keeps appending to the file.
    private static FileStream Opened(string path) => new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);

    private void Line(AnchorLine anchor, string where, bool chained)
    {
        if (trusted.FirstOrDefault(k => k.KeyId == anchor.KeyId) is not { } key)
        {
            _findings.Add(new(where, $"is signed with key {anchor.KeyId}, which is not trusted"));
            return;
        }

        if (!anchor.IsSignedBy(key))
        {
            _findings.Add(new(where, $"changed: the signature of checkpoint {anchor.Number} is invalid"));
            return;
        }

        if (chained && (anchor.Number != _number + 1 || anchor.Previous != _previous))
        {
            _findings.Add(new(where, $"checkpoint {anchor.Number} does not follow checkpoint {_number}: lines were removed, inserted or reordered"));
            return;
        }

        (_number, _previous) = (anchor.Number, anchor.Hash);
        foreach (var chain in _byCheckpoint[anchor.Text]) chain.HasSeenOwn = true;
        foreach (var head in anchor.Heads)
        {
            if (_bySession.TryGetValue(head.Session, out var chain) && chain.Compare(head, anchor) is { } wrong) _findings.Add(new(where, wrong));
        }
    }
}
