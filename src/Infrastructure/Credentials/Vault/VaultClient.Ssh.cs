using Cavra.Actors.Credentials.Ssh;

namespace Cavra.Actors.Credentials.Vault;

/// <summary>Calls Vault's SSH secrets engine, which signs certificates and returns no secrets.</summary>
public sealed partial class VaultClient
{
    /// <summary>Requests a signed SSH user certificate from Vault.</summary>
    /// <param name="mount">The mount path of the SSH engine.</param>
    /// <param name="lifetime">How long the certificate is valid, starting now.</param>
    /// <returns>The certificate as a line in OpenSSH format, and the request ID in Vault's audit log.</returns>
    /// <exception cref="VaultException">
    /// Vault rejected the request or is unavailable, or the role altered the requested certificate.
    /// </exception>
    public async Task<(string Line, string RequestId)> SignSshCertificateAsync(
        VaultToken token, string mount, string role, SshCertificate certificate, string publicKey, TimeSpan lifetime,
        CancellationToken cancellationToken)
    {
        using var body = BuildJsonBody(json =>
        {
            json.WriteString("public_key", publicKey);
            json.WriteString("cert_type", "user");
            json.WriteString("ttl", lifetime.TotalSeconds.ToString("0", CultureInfo.InvariantCulture) + "s");
            json.WriteString("key_id", certificate.KeyId);
            json.WriteString("valid_principals", string.Join(',', certificate.Principals));
            json.WriteStartObject("critical_options");
            if (certificate.ForcedCommand is { } forcedCommand)
                json.WriteString("force-command", forcedCommand);
            if (certificate.SourceAddresses is { } sources)
                json.WriteString("source-address", sources);
            json.WriteEndObject();
            json.WriteStartObject("extensions");
            if (certificate.AllowsPortForwarding)
                json.WriteString("permit-port-forwarding", "");
            json.WriteEndObject();
        });
        using var response = await _connection.SendRequestAsync(
            HttpMethod.Post, $"{mount}/sign/{role}", token, body.WrittenMemory, "signing a certificate", isIdempotent: true, cancellationToken,
            "data.signed_key");
        var line = GetRequiredString(response, "data.signed_key", "signing a certificate");
        return SignedSshCertificate.Parse(line) is { } signed && (certificate.ForcedCommand is not { } command || signed.HasForcedCommand(command))
            ? (line, response.RequestId)
            : throw new VaultException(
                $"the Vault role {role} on the mount {mount} signed a certificate that differs from the request. Allow the force-command option in the Vault role");
    }

    /// <summary>Returns the public key of the SSH engine's CA, which hosts must trust.</summary>
    /// <exception cref="VaultException">Vault rejected the request or is unavailable.</exception>
    public async Task<string> GetSshCaPublicKeyAsync(VaultToken token, string mount, CancellationToken cancellationToken)
    {
        using var response = await _connection.SendRequestAsync(
            HttpMethod.Get, $"{mount}/config/ca", token, null, "reading the SSH CA", isIdempotent: true, cancellationToken, "data.public_key");
        return GetRequiredString(response, "data.public_key", "reading the SSH CA");
    }

    private static string GetRequiredString(VaultResponse response, string path, string operation)
    {
        using var value = response.DetachSecret(path) ?? throw new VaultException($"{operation}: Vault's response has no {path}");
        return Encoding.UTF8.GetString(value.GetSpan()).Trim();
    }
}
