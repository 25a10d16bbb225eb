using System.CommandLine;
using System.Security.Cryptography;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Evidence.Verification;

namespace Cavra.Actors.Cli.Evidence;

/// <summary>Checks a file of evidence by the keys that the person trusts: needs neither network nor installation.</summary>
internal sealed class EvidenceTrust(CliContext context)
{
    /// <summary>The signing key is not among the trusted ones.</summary>
    internal const int KeyNotTrusted = 3;

    private readonly Option<string[]> _keys = new("--key")
    {
        Description = "Trusted public key in PEM format, from GET /api/v1/keys (repeatable; default: the keys in the data directory)",
        HelpName = "PEM",
    };

    private readonly Option<string[]> _anchors = new("--anchor")
    {
        Description =
            "File of signed checkpoints to verify against: anchors/anchor.log in the data directory, or a saved anchor.json (repeatable)",
        HelpName = "FILE",
    };

    /// <summary>The options of a command that checks evidence.</summary>
    internal IEnumerable<Option> Options => [_keys, _anchors];

    /// <summary>Checks a file.</summary>
    /// <param name="parsed">The command line.</param>
    /// <param name="file">The file as the person named it.</param>
    /// <param name="reading">Is told of the runs; null for nobody.</param>
    internal CheckResult Check(ParseResult parsed, string file, RunReading? reading = null)
    {
        var bundle = Existing(file);
        using var trusted = new TrustedKeys(Keys(parsed.GetValue(_keys) ?? []));
        return trusted.Check(bundle, [.. (parsed.GetValue(_anchors) ?? []).Select(Existing)], reading);
    }

    private string Existing(string path)
    {
        var full = Path.GetFullPath(path, context.CurrentDirectory);
        return File.Exists(full) ? full : throw new CliFailureException($"file not found: {full}", ExitCodes.Usage);
    }

    private List<EvidencePublicKey> Keys(string[] files)
    {
        List<EvidencePublicKey> keys = [];
        try
        {
            foreach (var file in files) keys.AddRange(EvidencePublicKey.ReadAll(File.ReadAllText(Existing(file))));
            if (files.Length > 0) return keys;
            var data = ApiTarget.FindData(context);
            // A host writes the first; an earlier release left the second.
            if (new[] { data.EvidencePublicKeys, data.EvidenceKey }.FirstOrDefault(File.Exists) is not { } own)
                throw new CliFailureException(
                    $"no trusted key was found in {data.Root}. Pass --key PEM (from GET /api/v1/keys), or run this command on the machine where the instance's data "
                        + "directory is located.",
                    ExitCodes.Usage
                );
            keys.AddRange(EvidencePublicKey.ReadAll(File.ReadAllText(own)));
            return keys;
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException)
        {
            throw new CliFailureException($"cannot read the key: {e.Message}", ExitCodes.Usage);
        }
    }
}
