using System.Security.Cryptography;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Application.Undo;

/// <summary>Encrypts what a step stores on the server, with a key that is derived for its run.</summary>
/// <param name="purpose">Separates the keys of different stores.</param>
internal sealed class SavedObjectCipher(SealedValueService values, string purpose)
{
    private const int NonceBytes = 12;
    private const int TagBytes = 16;
    private const int HeaderBytes = NonceBytes + TagBytes;

    public async Task<byte[]> EncryptAsync(SavedObjectId id, byte[] content)
    {
        using var cipher = await CreateCipherAsync(id);
        var stored = new byte[HeaderBytes + content.Length];
        RandomNumberGenerator.Fill(stored.AsSpan(0, NonceBytes));
        cipher.Encrypt(stored.AsSpan(0, NonceBytes), content, stored.AsSpan(HeaderBytes), stored.AsSpan(NonceBytes, TagBytes), GetAssociatedData(id));
        return stored;
    }

    public async Task<SavedObject> DecryptAsync(SavedObjectId id, SavedObject found)
    {
        var stored = found.Content.Length >= HeaderBytes ? found.Content : throw new AuthenticationTagMismatchException();
        using var cipher = await CreateCipherAsync(id);
        var content = new byte[stored.Length - HeaderBytes];
        cipher.Decrypt(stored.AsSpan(0, NonceBytes), stored.AsSpan(HeaderBytes), stored.AsSpan(NonceBytes, TagBytes), content,
            GetAssociatedData(id with { Position = found.Position }));
        return found with { Content = content };
    }

    // No worker ever receives the key of this scope.
    private async Task<AesGcm> CreateCipherAsync(SavedObjectId id)
    {
        using var key = await ShellStateKeyProvider.DeriveKeyAsync(values, id.Tenant, $"{purpose}/{id.Session}");
        return new AesGcm(key.GetSpan(), TagBytes);
    }

    private static byte[] GetAssociatedData(SavedObjectId id) => Encoding.UTF8.GetBytes(FormattableString.Invariant($"{id.StepNumber}/{id.Position}"));
}
