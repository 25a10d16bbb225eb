using Cavra.Actors.Credentials.Vault;

namespace Cavra.Actors.VaultIntegration.Logins;

/// <summary>Reads a login secret from a file. Callers reread the file for each use, because secrets are rotated in place.</summary>
internal static class VaultSecretFileReader
{
    private const int MaxCharacters = 64 * 1024;

    /// <summary>Reads the file and returns its trimmed content.</summary>
    /// <param name="setting">The variable that names the file, for error messages.</param>
    /// <exception cref="VaultException">The file is unreadable, empty or too large.</exception>
    internal static async Task<string> ReadSecretAsync(string path, string setting, CancellationToken cancellationToken)
    {
        try
        {
            using var reader = new StreamReader(path, Encoding.UTF8);
            var (text, block) = (new StringBuilder(), new char[4096]);
            while (await reader.ReadAsync(block, cancellationToken) is var count and > 0)
            {
                if (text.Append(block, 0, count).Length > MaxCharacters) throw new VaultException($"{path} ({setting}) is too large to be a secret");
            }

            return text.ToString().Trim() is { Length: > 0 } secret ? secret : throw new VaultException($"{path} ({setting}) is empty");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new VaultException($"{path} ({setting}) cannot be read: check that it exists and that this process has permission to read it");
        }
    }

    /// <summary>Reads a secret that is sent as an HTTP header.</summary>
    /// <exception cref="VaultException">The file is unreadable or does not contain a single line of ASCII text.</exception>
    internal static async Task<string> ReadTokenAsync(string path, string setting, CancellationToken cancellationToken)
    {
        var token = await ReadSecretAsync(path, setting, cancellationToken);
        return IsValidHeaderValue(token) ? token : throw new VaultException($"{path} ({setting}) must contain only the token, on one line");
    }

    internal static bool IsValidHeaderValue(string text) => text.All(c => c is >= ' ' and <= '~');
}
