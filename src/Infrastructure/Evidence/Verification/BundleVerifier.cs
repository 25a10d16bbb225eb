using System.IO.Compression;
using Cavra.Actors.Evidence.Signing;

namespace Cavra.Actors.Evidence.Verification;

/// <summary>
/// Verifies a session bundle or an archive of bundles offline. Only the caller's keys are trusted. Repacking the ZIP file does not affect
/// the result.
/// </summary>
public static class BundleVerifier
{
    /// <summary>Verifies a bundle or an archive.</summary>
    /// <param name="bundle">A seekable stream that contains the ZIP file.</param>
    /// <param name="trusted">The keys whose signatures are accepted.</param>
    /// <param name="anchorFiles">The anchor files, or saved <c>anchor.json</c> files, to compare the event chains with.</param>
    /// <param name="reading">Receives each verified session. May be null.</param>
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
            // A truncated download lacks the directory at the end of the ZIP file, so report it as unreadable instead of tampered.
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
