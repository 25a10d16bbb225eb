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
/// Keeps the keys that seal cookies in the database, where every API host reads them, encrypted by a key that all hosts of the installation have and
/// the database does not.
/// </summary>
internal sealed class CookieKeys(IConsoleKeys store, EvidenceKeys installation) : IConfigureOptions<KeyManagementOptions>, IXmlRepository
{
    /// <inheritdoc/>
    public void Configure(KeyManagementOptions options)
    {
        options.XmlRepository = this;
        options.XmlEncryptor = new CookieKeyEncryptor(installation);
    }

    /// <inheritdoc/>
    public IReadOnlyCollection<XElement> GetAllElements() => [.. store.ReadAll().Select(XElement.Parse)];

    /// <inheritdoc/>
    public void StoreElement(XElement element, string friendlyName) => store.Add(friendlyName, element.ToString(SaveOptions.DisableFormatting));
}

/// <summary>Encrypts a key for the database (AES-256-GCM).</summary>
internal sealed class CookieKeyEncryptor(EvidenceKeys installation) : IXmlEncryptor
{
    private const string Purpose = "cavra console cookie keys";

    /// <inheritdoc/>
    public EncryptedXmlInfo Encrypt(XElement plaintextElement)
    {
        var plain = Encoding.UTF8.GetBytes(plaintextElement.ToString(SaveOptions.DisableFormatting));
        var whole = installation.Seal(Purpose, plain);
        return new EncryptedXmlInfo(new XElement("sealed", Convert.ToBase64String(whole)), typeof(CookieKeyDecryptor));
    }

    /// <summary>The element that was encrypted.</summary>
    /// <exception cref="CryptographicException">Another installation's key encrypted it.</exception>
    public static XElement Decrypt(XElement encrypted, EvidenceKeys installation) =>
        XElement.Parse(Encoding.UTF8.GetString(installation.Open(Purpose, Convert.FromBase64String(encrypted.Value))));
}

/// <summary>Decrypts a key from the database. Data protection makes it by the name that stands beside each stored key: the name stays.</summary>
internal sealed class CookieKeyDecryptor(IServiceProvider services) : IXmlDecryptor
{
    /// <inheritdoc/>
    public XElement Decrypt(XElement encryptedElement) => CookieKeyEncryptor.Decrypt(encryptedElement, services.GetRequiredService<EvidenceKeys>());
}
