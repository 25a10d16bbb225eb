using System.Security.Cryptography;
using System.Xml.Linq;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Queries;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Microsoft.AspNetCore.DataProtection.XmlEncryption;
using Microsoft.Extensions.Options;

namespace Cavra.Actors.ApiHost.Http.SignIn;

/// <summary>
/// Stores the cookie encryption keys in the database, where every API server can read them. The keys are encrypted with an instance key
/// that all servers share and that is not in the database.
/// </summary>
internal sealed class CookieKeyRepository(IConsoleKeyStore store, EvidenceKeyRing instanceKeys)
    : IConfigureOptions<KeyManagementOptions>, IXmlRepository
{
    /// <inheritdoc/>
    public void Configure(KeyManagementOptions options)
    {
        options.XmlRepository = this;
        options.XmlEncryptor = new CookieKeyEncryptor(instanceKeys);
    }

    /// <inheritdoc/>
    public IReadOnlyCollection<XElement> GetAllElements() => [.. store.ReadAll().Select(XElement.Parse)];

    /// <inheritdoc/>
    public void StoreElement(XElement element, string friendlyName) => store.Add(friendlyName, element.ToString(SaveOptions.DisableFormatting));
}

/// <summary>Encrypts a cookie key with AES-256-GCM before it is stored in the database.</summary>
internal sealed class CookieKeyEncryptor(EvidenceKeyRing instanceKeys) : IXmlEncryptor
{
    private const string Purpose = "cavra console cookie keys";

    /// <inheritdoc/>
    public EncryptedXmlInfo Encrypt(XElement plaintextElement)
    {
        var plaintext = Encoding.UTF8.GetBytes(plaintextElement.ToString(SaveOptions.DisableFormatting));
        var ciphertext = instanceKeys.Encrypt(Purpose, plaintext);
        return new EncryptedXmlInfo(new XElement("sealed", Convert.ToBase64String(ciphertext)), typeof(CookieKeyDecryptor));
    }

    /// <summary>Decrypts a stored key element.</summary>
    /// <exception cref="CryptographicException">The element was encrypted with another instance's key.</exception>
    public static XElement Decrypt(XElement encrypted, EvidenceKeyRing instanceKeys) =>
        XElement.Parse(Encoding.UTF8.GetString(instanceKeys.Decrypt(Purpose, Convert.FromBase64String(encrypted.Value))));
}

/// <summary>
/// Decrypts a cookie key from the database. Do not rename this class: Data Protection stores its name with each key and instantiates it by
/// that name.
/// </summary>
internal sealed class CookieKeyDecryptor(IServiceProvider services) : IXmlDecryptor
{
    /// <inheritdoc/>
    public XElement Decrypt(XElement encryptedElement) =>
        CookieKeyEncryptor.Decrypt(encryptedElement, services.GetRequiredService<EvidenceKeyRing>());
}
