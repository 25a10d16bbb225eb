using System.Formats.Tar;

namespace Cavra.Actors.Redaction;

/// <summary>A secret in a file of a step's folder.</summary>
public sealed record FolderSecret(string Path, int Line, int Column, string Message)
{
    /// <summary>Describes the secret at its position below the folder's own path.</summary>
    public string Format(string folder) => string.Create(CultureInfo.InvariantCulture, $"{folder.TrimEnd('/')}/{Path}:{Line}:{Column}: {Message}");
}

/// <summary>Finds the secrets and credential files in the archive of a runbook's folder, which is stored and sent to workers.</summary>
/// <param name="isCredentialFile">Returns whether an absolute path has the name of a credential file.</param>
public sealed class FolderSecretScanner(Func<string, bool> isCredentialFile)
{
    private const int MaxSecrets = 20;

    // Larger files are assumed to be data.
    private const long MaxFileBytes = 1 << 20;

    /// <summary>Lists files that cannot have a comment, one path per line.</summary>
    private const string IgnoreFileName = ".gitleaksignore";

    /// <summary>The directory of the roles and collections that Cavra has installed, which the author cannot edit.</summary>
    private const string InstalledDirectory = ".cavra/";

    private const string CredentialFileMessage = "Found a credential file. Remove it, save its values as credentials and list them under "
        + $"'credentials'. If it holds no secret, add a comment with 'gitleaks:allow' to it, or list its path in the folder's {IgnoreFileName}.";

    private static readonly string[] TemplateExtensions = [".j2", ".tpl", ".tmpl", ".template", ".dist"];

    private static readonly string[] HarmlessHeaders =
        ["$ANSIBLE_VAULT;", "-----BEGIN PGP PUBLIC KEY", "-----BEGIN PUBLIC KEY", "-----BEGIN CERTIFICATE"];

    public async Task<List<FolderSecret>> FindSecretsAsync(Stream archive, CancellationToken cancellationToken)
    {
        var secrets = new List<FolderSecret>();
        string[] ignored = [];
        await using var reader = new TarReader(archive, leaveOpen: true);
        try
        {
            while (await reader.GetNextEntryAsync(copyData: false, cancellationToken) is { } entry)
            {
                var path = entry.Name.StartsWith("./", StringComparison.Ordinal) ? entry.Name[2..] : entry.Name;
                if (entry.DataStream is null || entry.Length > MaxFileBytes || path.StartsWith(InstalledDirectory, StringComparison.Ordinal))
                    continue;
                using var content = new StreamReader(entry.DataStream, leaveOpen: true);
                var text = await content.ReadToEndAsync(cancellationToken);
                if (path == IgnoreFileName)
                    ignored = text.Split('\n', StringSplitOptions.TrimEntries);
                else
                    secrets.AddRange(FindInFile(path, text).Take(MaxSecrets));
            }
        }
        catch (Exception error) when (error is InvalidDataException or EndOfStreamException or FormatException or NotSupportedException
            or OverflowException)
        {
            // The worker refuses a damaged archive.
        }

        return [.. secrets.Where(secret => !ignored.Contains(secret.Path, StringComparer.Ordinal)).Take(MaxSecrets)];
    }

    private static bool IsHarmless(string path, string text) =>
        string.IsNullOrWhiteSpace(text)
        || TemplateExtensions.Contains(Path.GetExtension(path), StringComparer.Ordinal)
        || Array.Exists(HarmlessHeaders, header => text.StartsWith(header, StringComparison.Ordinal))
        || HardcodedSecretFinding.HasSuppressionMarker(text, 0, text.Length);

    private IEnumerable<FolderSecret> FindInFile(string path, string text)
    {
        var hasCredentialName = isCredentialFile("/folder/" + path);
        if (hasCredentialName && !IsHarmless(path, text))
            return [new(path, 1, 1, CredentialFileMessage)];

        // Other hidden files configure development tools, and often have the passwords of test systems.
        var isHidden = Array.Exists(path.Split('/'), segment => segment.StartsWith('.'));
        if ((isHidden && !hasCredentialName) || text.Contains('\0', StringComparison.Ordinal))
            return [];
        return HardcodedSecretFinding.FindSecrets(text).Select(secret => new FolderSecret(path, secret.Line, secret.Column, secret.Message));
    }
}
