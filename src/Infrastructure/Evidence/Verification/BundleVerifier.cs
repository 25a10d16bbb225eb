using System.IO.Compression;
using Cavra.Actors.Evidence.Signing;

namespace Cavra.Actors.Evidence.Verification;

/// <summary>
/// Checks evidence offline: the bundle of a run, or an archive of several. Trust comes from the caller's keys alone. How the zip is packed does not
/// matter.
/// </summary>
public static class BundleVerifier
{
    /// <summary>Checks a file.</summary>
    /// <param name="bundle">A stream that can seek.</param>
    /// <param name="trusted">The keys by which it may be signed.</param>
    /// <param name="anchorFiles">Anchor files, or kept <c>anchor.json</c> members, to compare with.</param>
    /// <param name="reading">Is told of the runs; null for nobody.</param>
    public static CheckResult Verify(
        Stream bundle,
        IReadOnlyCollection<EvidencePublicKey> trusted,
        IReadOnlyList<string> anchorFiles,
        RunReading? reading = null
    )
    {
        ZipArchive zip;
        try
        {
            zip = new ZipArchive(bundle, ZipArchiveMode.Read, leaveOpen: true);
        }
        catch (InvalidDataException e)
        {
            // The list of a zip's files is at its end: a download that was cut off has none. Nobody needs to have changed anything.
            return new(Verdict.Unreadable, [Unreadable(e)]);
        }

        using (zip)
        {
            try
            {
                return Verify(zip, trusted, anchorFiles, reading);
            }
            catch (InvalidDataException e)
            {
                return new(Verdict.Tampered, [Unreadable(e)]);
            }
        }
    }

    private static Finding Unreadable(InvalidDataException error) => new("zip", "cannot be read: " + error.Message);

    private static CheckResult Verify(
        ZipArchive zip,
        IReadOnlyCollection<EvidencePublicKey> trusted,
        IReadOnlyList<string> anchorFiles,
        RunReading? reading
    )
    {
        var files = PackedFiles.Of(zip);
        using var hashes = anchorFiles.Count == 0 ? null : new ChainHashes();
        if (ArchiveCheck.Is(files))
        {
            var archive = new ArchiveCheck(files, trusted, hashes, reading);
            return Anchored(archive.Run(), archive.Chains, trusted, anchorFiles);
        }

        var bundle = new BundleCheck(files, trusted, hashes, reading);
        var result = bundle.Run();
        return Anchored(result, bundle.Chain is { } chain ? [chain] : [], trusted, anchorFiles);
    }

    private static CheckResult Anchored(
        CheckResult result,
        IReadOnlyCollection<AnchoredChain> chains,
        IReadOnlyCollection<EvidencePublicKey> trusted,
        IReadOnlyList<string> anchorFiles
    )
    {
        if (result.Findings.Length > 0) return result;
        List<Finding> findings = [];
        List<string> notes = [.. result.Notes];
        foreach (var file in anchorFiles)
        {
            var before = chains.Sum(c => c.Compared);
            findings.AddRange(new AnchorCheck(chains, trusted).Run(file));
            notes.Add(
                $"{file}: compared {chains.Sum(c => c.Compared) - before} chain heads for {(result.Manifest is null ? "these runs" : "this run")}");
        }

        return result with { Verdict = findings.Count == 0 ? result.Verdict : Verdict.Tampered, Findings = [.. findings], Notes = [.. notes] };
    }
}
