namespace Cavra.Actors.Credentials.Vault;

/// <summary>Reads secrets from Vault directly into locked memory.</summary>
public sealed partial class VaultClient
{
    /// <summary>Reads a field of a KV version 1 or version 2 secret.</summary>
    /// <exception cref="VaultException">Vault rejected the request or is unavailable, or the field is missing or not a string.</exception>
    public async Task<VaultSecret> ReadKvSecretAsync(VaultToken token, string mount, string path, string field, CancellationToken cancellationToken)
    {
        var operation = $"reading {mount}/{path}";
        var (apiPath, fieldPrefix) = await LocateKvSecretAsync(token, mount, path, operation, cancellationToken);
        using var response = await SendKvReadAsync(token, apiPath, fieldPrefix + field, operation, cancellationToken);
        var value = response.DetachSecret(fieldPrefix + field)
            ?? throw new VaultException($"the secret {mount}/{path} has no string value in the field {field}") { RequestId = response.RequestId };
        // In KV version 1, `lease_duration` is only a refresh hint (32 days by default). There is no lease.
        return new VaultSecret(value, response.RequestId);
    }

    /// <summary>
    /// Creates a database user for a role through Vault's database engine. Never retried, because each call creates another user.
    /// </summary>
    /// <exception cref="VaultException">Vault rejected the request or is unavailable.</exception>
    public async Task<VaultSecret> CreateDatabaseCredentialsAsync(VaultToken token, string mount, string role, CancellationToken cancellationToken)
    {
        using var response = await _connection.SendRequestAsync(HttpMethod.Get, $"{mount}/creds/{role}", token, null,
            $"requesting credentials from {mount}/{role}",
            isIdempotent: false, cancellationToken, "data.username", "data.password");
        var (user, password) = (response.DetachSecret("data.username"), response.DetachSecret("data.password"));
        if (user is not null && password is not null && response.LeaseId.Length > 0)
            return new VaultSecret(password, response.RequestId) { User = user, LeaseId = response.LeaseId, LeaseSeconds = response.LeaseDuration };
        user?.Wipe();
        password?.Wipe();
        throw new VaultException(
            $"{mount}/{role} did not return a leased username and password. Check that it is a dynamic role of the database secrets engine")
        {
            RequestId = response.RequestId,
        };
    }

    /// <summary>Checks that Vault is reachable, initialized and unsealed. It needs no token.</summary>
    /// <exception cref="VaultException">No configured node is ready.</exception>
    public async Task CheckHealthAsync(CancellationToken cancellationToken)
    {
        const string path = "sys/health?standbyok=true&perfstandbyok=true";
        for (var node = 1; ; node++)
        {
            try
            {
                (await _connection.SendRequestAsync(
                    HttpMethod.Get, path, null, null, "checking Vault", isIdempotent: false, cancellationToken)).Dispose();
                return;
            }
            catch (VaultException error) when (error.IsTransient && node < _options.Addresses.Length)
            {
                // The HTTP handler has already switched to the next node, so try again.
            }
        }
    }

    private async Task<VaultResponse> SendKvReadAsync(
        VaultToken token, string path, string field, string operation, CancellationToken cancellationToken)
    {
        try
        {
            return await _connection.SendRequestAsync(HttpMethod.Get, path, token, null, operation, isIdempotent: true, cancellationToken, field);
        }
        catch (VaultException error) when (error.Status == 400)
        {
            // Version 1 returns the value of a field named "error" as the error message, so the reason may be the secret.
            throw new VaultException($"{operation}: Vault returned 400. A secret field named 'error' can cause this; if so, rename the field", error.Status);
        }
    }

    /// <summary>
    /// Queries Vault for the secret's mount and KV version, as <c>vault kv get</c> does. Any token with access to the mount can make this
    /// request.
    /// </summary>
    private async Task<(string ApiPath, string FieldPrefix)> LocateKvSecretAsync(
        VaultToken token, string mount, string path, string operation, CancellationToken cancellationToken)
    {
        var fullPath = $"{mount}/{path}";
        try
        {
            using var response = await _connection.SendRequestAsync(HttpMethod.Get, "sys/internal/ui/mounts/" + fullPath, token, null, operation,
                isIdempotent: true,
                cancellationToken, "data.path", "data.type", "data.options.version");
            var (actualMount, type) = (GetRequiredString(response, "data.path", operation), GetRequiredString(response, "data.type", operation));
            // Without this check, reading a path such as `database/creds/ROLE` would create an untracked lease.
            if (type is not ("kv" or "generic"))
                throw new VaultException($"{operation}: the mount {actualMount} is a {type} engine, not a KV engine");
            using var version = response.DetachSecret("data.options.version");
            if (version is null || version.GetSpan().SequenceEqual("1"u8)) return (fullPath, "data.");
            if (fullPath.StartsWith(actualMount, StringComparison.Ordinal))
                return ($"{actualMount}data/{fullPath[actualMount.Length..]}", "data.data.");
        }
        catch (VaultException error) when (error.Status is 403 or 404)
        {
            // Assume KV version 2. If the token has no access, the subsequent read reports the error and Vault logs the secret's path.
        }

        return ($"{mount}/data/{path}", "data.data.");
    }
}
