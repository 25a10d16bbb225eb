using System.Security.Cryptography;
using Cavra.Actors.Credentials.Memory;

namespace Cavra.Actors.Credentials.Sealed;

/// <summary>
/// The key file of an installation, the same on each of its hosts (docs/guides/credentials.md). Its last key is the newest; those before it open what
/// was not sealed anew yet.
/// </summary>
public sealed class InstallationKey : IDisposable
{
    private const int NonceBytes = 12;
    private const int TagBytes = 16;
    private readonly bool _isGiven;
    private readonly Lock _gate = new();
    private ImmutableList<SealingKey> _keys = [];

    /// <summary>Names the file; nothing is read before it is needed.</summary>
    /// <param name="path">Where it lies.</param>
    /// <param name="isGiven">Whether an operator named the file: then it is never made here.</param>
    public InstallationKey(string path, bool isGiven) => (FilePath, _isGiven) = (path, isGiven);

    /// <summary>The file.</summary>
    public string FilePath { get; }

    /// <summary>Whether there is one.</summary>
    public bool Exists => File.Exists(FilePath);

    /// <summary>Id of the newest key that was read.</summary>
    public string Newest => _keys[^1].Id;

    /// <summary>Whether a key is known; the file is read again for one that is not, so that a host learns a new key without a restart.</summary>
    /// <exception cref="SealedValueException">The file cannot be used.</exception>
    public bool Has(string id)
    {
        if (_keys.Exists(k => k.Id == id)) return true;
        if (!Exists) return false;
        Read();
        return _keys.Exists(k => k.Id == id);
    }

    /// <summary>Reads the file.</summary>
    /// <exception cref="SealedValueException">Others may read it, or it holds no keys.</exception>
    public void Read()
    {
        var read = InstallationKeyFile.Read(FilePath, _isGiven);
        lock (_gate)
        {
            // A key that was taken out of the file is kept until the process ends.
            var again = _keys.FindAll(k => read.Exists(r => r.Id == k.Id));
            _keys = _keys.RemoveRange(again).AddRange(read);
            foreach (var old in again) old.Key.Wipe();
        }
    }

    /// <summary>Makes the file unless there is one.</summary>
    /// <returns>Whether it was made.</returns>
    /// <exception cref="SealedValueException">It cannot be written, or is the operator's to make.</exception>
    public bool Create() =>
        _isGiven
            ? throw new SealedValueException("installation_key_missing", $"the key file {FilePath} does not exist. {HowToMake}")
            : InstallationKeyFile.Create(FilePath);

    /// <summary>How an operator makes the file.</summary>
    public string HowToMake =>
        $"Create it once with `(umask 077; openssl rand -base64 32 > {FilePath})`, copy it to every Cavra server, and set CAVRA_SECRETS__KEY_FILE to "
            + "its path.";

    /// <summary>Seals a value (AES-256-GCM).</summary>
    /// <exception cref="SealedValueException">The key is unknown here.</exception>
    public SealedRow Seal(string keyId, SealedName name, ReadOnlySpan<byte> value)
    {
        var content = new byte[NonceBytes + TagBytes + value.Length];
        var nonce = content.AsSpan(0, NonceBytes);
        RandomNumberGenerator.Fill(nonce);
        using var cipher = Cipher(keyId);
        cipher.Encrypt(nonce, value, content.AsSpan(NonceBytes + TagBytes), content.AsSpan(NonceBytes, TagBytes), name.Associated());
        return new SealedRow(name, keyId, content);
    }

    /// <summary>Opens a value into locked memory; the caller wipes it.</summary>
    /// <exception cref="SealedValueException">It was changed, is another name's, or its key is unknown here.</exception>
    /// <exception cref="SecretMemoryException">Memory cannot be locked.</exception>
    public SecretBuffer Open(SealedRow row)
    {
        using var cipher = Cipher(row.KeyId);
        var content = row.Content.AsSpan();
        if (content.Length < NonceBytes + TagBytes) throw Damaged(row, null);
        var value = SecretBuffer.Create(content.Length - NonceBytes - TagBytes);
        try
        {
            var (nonce, tag, text) = (0..NonceBytes, NonceBytes..(NonceBytes + TagBytes), (NonceBytes + TagBytes)..);
            cipher.Decrypt(content[nonce], content[text], content[tag], value.GetSpan(), row.Name.Associated());
            return value;
        }
        catch (CryptographicException e)
        {
            value.Wipe();
            throw Damaged(row, e);
        }
    }

    /// <summary>Says that this host lacks a key that the installation has.</summary>
    public SealedValueException Unknown(string keyId)
    {
        const string Sealed = "which encrypts the secrets in the database";
        const string Lost = "If every copy is lost, set CAVRA_SECRETS__LOST_KEY to discard the secrets that the key encrypted.";
        return Exists
            ? new("installation_key_wrong",
                $"{FilePath} does not contain the key {keyId}, {Sealed} (it has {string.Join(", ", _keys)}). Copy the file from a working server, or "
                    + $"restore it from a backup. {Lost}")
            : new("installation_key_missing",
                $"this server has no file with the key {keyId}, {Sealed}. Copy the key file from another server or a backup to {FilePath} (mode "
                    + $"0600), or set CAVRA_SECRETS__KEY_FILE to its path. {Lost}");
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_gate)
        {
            foreach (var known in _keys) known.Key.Wipe();
            _keys = [];
        }
    }

    private AesGcm Cipher(string id)
    {
        if (!Has(id)) throw Unknown(id);
        lock (_gate) return new AesGcm(_keys.Find(k => k.Id == id)!.Key.GetSpan(), TagBytes);
    }

    private static SealedValueException Damaged(SealedRow row, Exception? cause) =>
        new("sealed_value_damaged",
            $"the encrypted value of {row.Name.Kind} {row.Name.Id} was modified or belongs to another record. Set the value again", cause);
}
