using System.Buffers;
using System.Buffers.Text;
using System.Security.Cryptography;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Credentials.Sealed;

/// <summary>
/// Reads and creates key files. Each line holds one key: 32 random bytes in base64, as written by <c>openssl rand -base64 32</c>.
/// </summary>
internal static class InstallationKeyFile
{
    private const int MaxFileBytes = 4096;

    /// <summary>Returns the keys in a file, in file order.</summary>
    /// <param name="isMounted">
    /// Whether the file may be a platform-mounted secret, which can be a symbolic link and can belong to another user.
    /// </param>
    /// <exception cref="SealedValueException">Other users can read the file, or it contains no valid keys.</exception>
    internal static ImmutableList<SealingKey> ReadKeys(string path, bool isMounted)
    {
        var file = isMounted ? File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path : path;
        if (SecretFileValidator.FindSecurityProblem(file, isMounted) is { } problem)
            throw CreateUnsafeKeyException($"is not stored securely: {problem}");
        using var text = SecretBuffer.Create(MaxFileBytes + 1);
        try
        {
            using var handle = File.OpenHandle(file);
            text.Truncate(RandomAccess.Read(handle, text.GetSpan(), 0));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw CreateUnsafeKeyException($"cannot be read: {e.Message}", e);
        }

        return ParseKeys(text.GetSpan()) ?? throw CreateUnsafeKeyException($"is damaged: each line of {path} must be 32 bytes in base64");
    }

    /// <summary>Creates a file with one new key unless the file exists. If two processes race, the first one wins.</summary>
    /// <returns>Whether the file was created.</returns>
    /// <exception cref="SealedValueException">The file cannot be written.</exception>
    internal static bool CreateIfMissing(string path)
    {
        using var key = SecretBuffer.Create(SealingKey.KeyBytes);
        using var text = SecretBuffer.Create(Base64.GetMaxEncodedToUtf8Length(SealingKey.KeyBytes) + 1);
        RandomNumberGenerator.Fill(key.GetSpan());
        Base64.EncodeToUtf8(key.GetSpan(), text.GetSpan(), out _, out _);
        text.GetSpan()[^1] = (byte)'\n';
        try
        {
            var folder = Path.GetDirectoryName(path)!;
            PrivateFile.CreateFolder(folder);
            var tempPath = Path.Combine(folder, $".{Path.GetFileName(path)}.{Path.GetRandomFileName()}");
            var options = PrivateFile.CreateOptions(FileMode.CreateNew, FileAccess.Write);
            using (var file = new FileStream(tempPath, options))
            {
                file.Write(text.GetSpan());
                file.Flush(flushToDisk: true);
            }

            return AtomicFileMover.TryMoveWithoutOverwrite(tempPath, path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw CreateUnsafeKeyException($"cannot be saved: {e.Message}", e);
        }
    }

    private static ImmutableList<SealingKey>? ParseKeys(ReadOnlySpan<byte> text)
    {
        if (text.Length > MaxFileBytes) return null;
        var keys = ImmutableList.CreateBuilder<SealingKey>();
        using var decoded = SecretBuffer.Create(MaxFileBytes);
        foreach (var range in text.Split((byte)'\n'))
        {
            var line = text[range].Trim(" \t\r"u8);
            if (line.IsEmpty || line[0] == (byte)'#') continue;
            var status = Base64.DecodeFromUtf8(line, decoded.GetSpan(), out _, out var length);
            if (status != OperationStatus.Done || length != SealingKey.KeyBytes) return null;
            keys.Add(SealingKey.FromSecret(decoded.GetSpan()[..length]));
        }

        return keys.Count > 0 ? keys.ToImmutable() : null;
    }

    private static SealedValueException CreateUnsafeKeyException(string problem, Exception? cause = null) =>
        new("installation_key_unsafe", $"the encryption key {problem}", cause);
}
