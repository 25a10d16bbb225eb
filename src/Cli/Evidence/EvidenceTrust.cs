using System.CommandLine;
using System.Security.Cryptography;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Evidence.Verification;

namespace Cavra.Actors.Cli.Evidence;

/// <summary>
/// Provides the <c>--key</c> and <c>--anchor</c> options and verifies an evidence file against them. Needs no network access or running
/// instance.
/// </summary>
internal sealed class EvidenceTrust(CliContext context)
{
    /// <summary>The exit code for evidence that was signed with an untrusted key.</summary>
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

    /// <summary>The options to add to any command that verifies evidence.</summary>
    internal IEnumerable<Option> Options => [_keys, _anchors];

    /// <summary>Verifies an evidence file with the keys and anchors given on the command line.</summary>
    /// <param name="file">The path as the user typed it.</param>
    /// <param name="reading">An optional callback that receives each run in the file.</param>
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
            // Current servers write the public keys file. Earlier releases left only the signing key file.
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
