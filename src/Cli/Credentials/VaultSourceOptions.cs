using System.CommandLine;
using Cavra.Actors.Cli.Connection;

namespace Cavra.Actors.Cli.Credentials;

/// <summary>The options of <c>cavra credential put</c> that locate a credential in Vault.</summary>
internal sealed class VaultSourceOptions
{
    internal Option<string?> Kv { get; } = new("--vault-kv")
    {
        Description = "Read the value from a Vault KV secret (version 1 or 2), such as secret/app/db#password",
        HelpName = "MOUNT/PATH#FIELD",
    };

    internal Option<string?> Database { get; } = new("--vault-database")
    {
        Description = "Role in Vault's database secrets engine, such as database/app-rw. Vault generates a temporary username and password each time "
            + "a step uses the credential.",
        HelpName = "MOUNT/ROLE",
    };

    internal Option<string?> Mount { get; } = new("--vault-mount")
    {
        Description = "Mount path of the Vault secrets engine. Use this option if the mount path contains a slash, as in "
            + "`--vault-mount team/shop --vault-kv team/shop/db#password`.",
        HelpName = "MOUNT",
    };

    /// <summary>Returns the query parameters for the Vault options, or an empty string if the value goes in Cavra's encrypted store.</summary>
    internal string ToQuery(ApiCommandContext call) => (call.GetValue(Kv), call.GetValue(Database), call.GetValue(Mount)?.Trim('/')) switch
    {
        (null, null, null) => "",
        (null, null, _) => throw CreateUsageError("--vault-mount needs --vault-kv or --vault-database."),
        (not null, not null, _) => throw CreateUsageError("--vault-kv and --vault-database cannot be used together."),
        // A role name has no slash, so everything before the last one is the mount.
        (null, { } role, var mount) =>
            "&source=vault_database" + BuildMountAndPathQuery(role, mount, role.LastIndexOf('/'), "--vault-database", "database/ROLE"),
        ({ } kv, null, var mount) => kv.Split('#', 2) is [var path, var field]
            ? "&source=vault_kv"
                + BuildMountAndPathQuery(path, mount, path.IndexOf('/', StringComparison.Ordinal), "--vault-kv", "secret/app/db#password")
                + "&vault_field=" + Uri.EscapeDataString(field)
            : throw CreateUsageError("--vault-kv must look like secret/app/db#password."),
    };

    private static string BuildMountAndPathQuery(string path, string? mount, int defaultMountLength, string option, string example)
    {
        if (mount is not null && !path.StartsWith(mount + "/", StringComparison.Ordinal))
            throw CreateUsageError($"{option} '{path}' does not start with the mount '{mount}'. Give the full path: {mount}/{path}");
        var length = mount?.Length ?? defaultMountLength;
        return length > 0
            ? $"&vault_mount={Uri.EscapeDataString(path[..length])}&vault_path={Uri.EscapeDataString(path[(length + 1)..])}"
            : throw CreateUsageError($"{option} must look like {example}.");
    }

    private static CliFailureException CreateUsageError(string message) => new(message, ExitCodes.Usage);
}
