using Cavra.Actors.Testing.Postgres;
using Npgsql;

namespace Cavra.Actors.Testing.Vault;

/// <summary>Sets up secrets engines, roles and tokens as the guides describe. Enabling an engine twice has no effect.</summary>
public sealed partial class RealVaultFixture
{
    private readonly HashSet<string> _mounts = new(StringComparer.Ordinal);

    /// <summary>Returns one HCL policy rule. Concatenate rules to build a policy.</summary>
    public static string CreatePolicyRule(string path, params string[] capabilities) =>
        $"path \"{path}\" {{ capabilities = {JsonSerializer.Serialize(capabilities)} }}\n";

    /// <summary>Returns the settings that every client needs, keyed by variable name without the <c>CAVRA_VAULT__</c> prefix.</summary>
    public Dictionary<string, string?> CreateSettings() => new(StringComparer.Ordinal) { ["ADDRESS"] = Address.ToString(), ["CA_FILE"] = CaFile };

    /// <summary>Writes the content to a new file in <see cref="Folder"/> and returns its path.</summary>
    public string WriteTempFile(string content)
    {
        var path = Path.Combine(Folder, Guid.NewGuid().ToString("N"));
        File.WriteAllText(path, content);
        return path;
    }

    /// <summary>Enables a secrets engine. Returns false if this fixture has already enabled it.</summary>
    public async Task<bool> TryEnableEngineAsync(string mount, string type, object? options = null)
    {
        if (!_mounts.Add(mount)) return false;
        await WriteAsRootAsync("sys/mounts/" + mount, new { type, options });
        return true;
    }

    /// <summary>Creates a policy, and returns its name.</summary>
    public async Task<string> CreatePolicyAsync(string rules)
    {
        var name = "policy-" + Guid.NewGuid().ToString("N")[..8];
        await WriteAsRootAsync("sys/policies/acl/" + name, new { policy = rules + "# Created by a test.\n" });
        return name;
    }

    /// <summary>Creates a renewable token with the given policy rules and the default policy.</summary>
    public async Task<string> CreateTokenAsync(string rules, string ttl = "1h")
    {
        var response = await WriteAsRootAsync("auth/token/create", new { policies = new[] { await CreatePolicyAsync(rules) }, ttl });
        return (string)response!["auth"]!["client_token"]!;
    }

    /// <summary>Creates an AppRole, and returns the settings to log in with it.</summary>
    public async Task<Dictionary<string, string?>> CreateAppRoleAsync(string rules, string tokenTtl = "5m", string tokenType = "service")
    {
        var policy = await CreatePolicyAsync(rules);
        var rolePath = "auth/approle/role/role-" + policy;
        await WriteAsRootAsync(rolePath, new { token_policies = policy, token_ttl = tokenTtl, token_type = tokenType });
        var settings = CreateSettings();
        settings["ROLE_ID"] = (string?)(await ReadAsRootAsync(rolePath + "/role-id"))["data"]!["role_id"];
        settings["SECRET_ID_FILE"] = WriteTempFile((string?)(await WriteAsRootAsync(rolePath + "/secret-id"))!["data"]!["secret_id"] + "\n");
        return settings;
    }

    /// <summary>Stores a secret with one field, and enables its KV engine if necessary.</summary>
    public async Task PutKvSecretAsync(string mount, string path, string field, string value, int version = 2)
    {
        await TryEnableEngineAsync(mount, "kv", new { version = version.ToString(CultureInfo.InvariantCulture) });
        var data = new Dictionary<string, string>(StringComparer.Ordinal) { [field] = value };
        if (version == 1)
        {
            await WriteAsRootAsync($"{mount}/{path}", data);
            return;
        }

        // A new version 2 engine answers 400 until it has initialized its storage.
        var poller = new Poller(TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(20));
        await poller.UntilAsync(async () => (await SendAsync(HttpMethod.Post, $"{mount}/data/{path}", new { data })).Status == 200);
    }

    /// <summary>Creates a role in the <c>database</c> engine. Users of the role can log in to the test database and create tables.</summary>
    /// <param name="revocationSql">
    /// The role's <c>revocation_statements</c>. Vault's default statements cannot drop a user who owns a table.
    /// </param>
    public async Task CreateDatabaseRoleAsync(TestDatabase database, string role, string ttl = "5m", string maxTtl = "1h", string revocationSql = "")
    {
        await TryEnableEngineAsync("database", "database");
        await database.ExecuteAsync("GRANT CREATE ON SCHEMA public TO PUBLIC");
        var owner = new NpgsqlConnectionStringBuilder(database.OwnerConnectionString);
        await WriteAsRootAsync("database/config/" + database.Name, new
        {
            plugin_name = "postgresql-database-plugin",
            connection_url = $"host={owner.Host} port={owner.Port} user={owner.Username} dbname={database.Name}",
            allowed_roles = "*",
        });
        await WriteAsRootAsync("database/roles/" + role, new
        {
            db_name = database.Name,
            creation_statements = "CREATE ROLE \"{{name}}\" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'",
            revocation_statements = revocationSql.Length > 0 ? new[] { revocationSql } : [],
            default_ttl = ttl,
            max_ttl = maxTtl,
        });
    }

    /// <summary>Enables the SSH engine at <c>ssh</c> with the role <c>cavra</c>. Returns a token that can use the role.</summary>
    public async Task<string> EnableSshAsync()
    {
        if (await TryEnableEngineAsync("ssh", "ssh")) await WriteAsRootAsync("ssh/config/ca", new { generate_signing_key = true, key_type = "ed25519" });
        await WriteAsRootAsync("ssh/roles/cavra", new
        {
            key_type = "ca",
            allow_user_certificates = true,
            allowed_users = "*",
            allow_user_key_ids = true,
            allowed_critical_options = "force-command,source-address",
            allowed_extensions = "permit-port-forwarding",
            max_ttl = "65m",
        });
        return await CreateTokenAsync(CreatePolicyRule("ssh/sign/cavra", "update") + CreatePolicyRule("ssh/config/ca", "read"));
    }
}
