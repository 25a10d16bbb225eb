using System.CommandLine;
using System.Security.Cryptography;
using Cavra.Actors.Cli.Backups;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Evidence.Verification;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Evidence;

/// <summary>
/// Provides the <c>--key</c> and <c>--anchor</c> options and verifies an evidence file against them. Needs no network access or running
/// instance.
/// </summary>
internal sealed class OfflineEvidenceVerifier(CliContext context)
{
    /// <summary>The exit code for evidence that was signed with an untrusted key.</summary>
    internal const int UntrustedKeyExitCode = 3;

    private readonly Option<string[]> _keys = new("--key")
    {
        Description = "Public key, in PEM format, to verify the signatures with (repeatable). Get the keys with `cavra evidence key`. By "
            + "default, the keys in the local Cavra data directory are used.",
        HelpName = "PEM",
    };

    private readonly Option<string[]> _anchors = new("--anchor")
    {
        Description =
            "File that contains signed audit checkpoints (repeatable). Cavra uses them to detect events that were later removed or rewritten. Specify "
                + "anchors/anchor.log from the Cavra data directory, or an anchor.json file that you saved earlier.",
        HelpName = "FILE",
    };

    /// <summary>The options to add to any command that verifies evidence.</summary>
    internal IEnumerable<Option> Options => [_keys, _anchors];

    /// <summary>Verifies an evidence file with the keys and anchors given on the command line.</summary>
    /// <param name="file">The path as the user typed it.</param>
    /// <param name="sessionCallback">An optional callback that receives each run in the file.</param>
    internal EvidenceVerificationResult VerifyFile(ParseResult parsed, string file, VerifiedSessionObserver? sessionCallback = null)
    {
        var bundle = ResolveExistingFile(file);
        using var trusted = new TrustedEvidenceKeySet(LoadTrustedKeys(parsed.GetValue(_keys) ?? []));
        return trusted.VerifyFile(bundle, [.. (parsed.GetValue(_anchors) ?? []).Select(ResolveExistingFile)], sessionCallback);
    }

    private string ResolveExistingFile(string path)
    {
        var fullPath = Path.GetFullPath(path, context.CurrentDirectory);
        return File.Exists(fullPath) ? fullPath : throw new CliFailureException($"file not found: {fullPath}", ExitCodes.Usage);
    }

    /// <summary>Root on a packaged server trusts that server's keys, and not a <c>.cavra</c> that came with the evidence.</summary>
    private DataDirectory FindDataDirectory()
    {
        var isServerRoot = Environment.IsPrivilegedProcess && Directory.Exists(BackupLocations.PackageSettings);
        return isServerRoot && BackupLocations.ForServer(context, null).Data is var server && Directory.Exists(server.KeysDirectory)
            ? server
            : ApiConnectionSettings.FindDataDirectory(context);
    }

    private List<EvidencePublicKey> LoadTrustedKeys(string[] files)
    {
        List<EvidencePublicKey> keys = [];
        try
        {
            foreach (var file in files) keys.AddRange(EvidencePublicKey.ParseAllFromPem(File.ReadAllText(ResolveExistingFile(file))));
            if (files.Length > 0) return keys;
            var data = FindDataDirectory();
            // Current servers write the public keys file. Earlier releases left only the signing key file.
            if (new[] { data.EvidencePublicKeysFile, data.LegacyEvidenceKeyFile }.FirstOrDefault(File.Exists) is not { } keyFile)
                throw new CliFailureException(
                    $"no trusted key was found in {data.Root}. Save the server's keys with `{CliExecutable.Name} evidence key > key.pem`, "
                        + "and pass --key key.pem.",
                    ExitCodes.Usage
                );
            keys.AddRange(EvidencePublicKey.ParseAllFromPem(File.ReadAllText(keyFile)));
            return keys;
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException)
        {
            throw new CliFailureException($"cannot read the key: {e.Message}", ExitCodes.Usage);
        }
    }
}
