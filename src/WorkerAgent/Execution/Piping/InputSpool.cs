using System.Security.Cryptography;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Execution.Piping;

/// <summary>
/// Keeps piped input on disk between its verification and its use, encrypted with a key that exists only in this process. Only the worker
/// can write to these files, so they need no authentication.
/// </summary>
internal sealed class InputSpool
{
    private const int KeyBytes = 32;
    private const int BlockBytes = 16;

    private readonly byte[] _key = RandomNumberGenerator.GetBytes(KeyBytes);
    private readonly string _keyId = Guid.NewGuid().ToString("N");

    /// <summary>The name differs after a restart, because the file can then no longer be read.</summary>
    internal string GetFileName(InputFile file) => $"{file.Sha256}.{_keyId}";

    internal Stream Create(InputFile file, string path)
    {
        using var aes = CreateCipher(file);
        return new CryptoStream(File.Create(path), aes.CreateEncryptor(), CryptoStreamMode.Write);
    }

    internal Stream Open(InputFile file, string path)
    {
        using var aes = CreateCipher(file);
        return new CryptoStream(File.OpenRead(path), aes.CreateDecryptor(), CryptoStreamMode.Read);
    }

    private Aes CreateCipher(InputFile file)
    {
        var aes = Aes.Create();
        aes.Key = _key;
        aes.IV = HMACSHA256.HashData(_key, Convert.FromHexString(file.Sha256))[..BlockBytes];
        return aes;
    }
}
