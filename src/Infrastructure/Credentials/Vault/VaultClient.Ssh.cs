using Cavra.Actors.Credentials.Ssh;

namespace Cavra.Actors.Credentials.Vault;

/// <summary>The SSH engine, which signs certificates and gives nothing secret.</summary>
public sealed partial class VaultClient
{
    /// <summary>Has a certificate signed.</summary>
    /// <param name="mount">The engine's mount.</param>
    /// <param name="role">Its role.</param>
    /// <param name="lifetime">From now on.</param>
    /// <returns>The line that the OpenSSH client reads, and the request's id in Vault's audit log.</returns>
    /// <exception cref="VaultException">Vault says no or is away, or the role changed what was asked for.</exception>
    public async Task<(string Line, string RequestId)> SignLogin(
        VaultToken token, string mount, string role, SshCertificate certificate, string publicKey, TimeSpan lifetime,
        CancellationToken cancellationToken)
    {
        using var body = Body(json =>
        {
            json.WriteString("public_key", publicKey);
            json.WriteString("cert_type", "user");
            json.WriteString("ttl", lifetime.TotalSeconds.ToString("0", CultureInfo.InvariantCulture) + "s");
            json.WriteString("key_id", certificate.KeyId);
            json.WriteString("valid_principals", string.Join(',', certificate.Principals));
            json.WriteStartObject("critical_options");
            if (certificate.Command is { } forced)
                json.WriteString("force-command", forced);
            if (certificate.Sources is { } sources)
                json.WriteString("source-address", sources);
            json.WriteEndObject();
            json.WriteStartObject("extensions");
            if (certificate.MayForward)
                json.WriteString("permit-port-forwarding", "");
            json.WriteEndObject();
        });
        using var answer = await _connection.Send(
            HttpMethod.Post, $"{mount}/sign/{role}", token, body.Written, "signing a certificate", repeat: true, cancellationToken,
            "data.signed_key");
        var line = Text(answer, "data.signed_key", "signing a certificate");
        return SshSigned.Read(line) is { } signed && (certificate.Command is not { } command || signed.Forces(command))
            ? (line, answer.RequestId)
            : throw new VaultException(
                $"the role {role} at {mount} signed a certificate that differs from the request. Allow the force-command option in the Vault role");
    }

    /// <summary>The public key by which hosts trust the engine.</summary>
    /// <exception cref="VaultException">Vault says no or is away.</exception>
    public async Task<string> SshKey(VaultToken token, string mount, CancellationToken cancellationToken)
    {
        using var answer = await _connection.Send(
            HttpMethod.Get, $"{mount}/config/ca", token, null, "reading the SSH CA", repeat: true, cancellationToken, "data.public_key");
        return Text(answer, "data.public_key", "reading the SSH CA");
    }

    private static string Text(VaultAnswer answer, string path, string what)
    {
        using var value = answer.Take(path) ?? throw new VaultException($"{what}: Vault's response has no {path}");
        return Encoding.UTF8.GetString(value.GetSpan()).Trim();
    }
}
