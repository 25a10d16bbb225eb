using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client.Models;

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

    /// <summary>Sets the location in Vault. Sets nothing if the value goes in Cavra's encrypted store.</summary>
    internal void ApplyTo(CredentialsItemPutOptions options, ApiCommandContext call)
    {
        switch (call.GetValue(Kv), call.GetValue(Database), call.GetValue(Mount)?.Trim('/'))
        {
            case (null, null, not null):
                throw CreateUsageError("--vault-mount needs --vault-kv or --vault-database.");
            case (not null, not null, _):
                throw CreateUsageError("--vault-kv and --vault-database cannot be used together.");
            case (null, { } role, var mount):
                options.Source = CredentialSourceValues.VaultDatabase;
                // A role name has no slash, so everything before the last one is the mount.
                SetMountAndPath(options, role, mount, role.LastIndexOf('/'), "--vault-database", "database/ROLE");
                break;
            case ({ } kv, null, var mount):
                if (kv.Split('#', 2) is not [var path, var field]) throw CreateUsageError("--vault-kv must look like secret/app/db#password.");
                options.Source = CredentialSourceValues.VaultKv;
                SetMountAndPath(options, path, mount, path.IndexOf('/', StringComparison.Ordinal), "--vault-kv", "secret/app/db#password");
                options.VaultField = field;
                break;
        }
    }

    private static void SetMountAndPath(
        CredentialsItemPutOptions options, string path, string? mount, int defaultMountLength, string option, string example)
    {
        if (mount is not null && !path.StartsWith(mount + "/", StringComparison.Ordinal))
            throw CreateUsageError($"{option} '{path}' does not start with the mount '{mount}'. Give the full path: {mount}/{path}");
        var length = mount?.Length ?? defaultMountLength;
        if (length <= 0) throw CreateUsageError($"{option} must look like {example}.");
        options.VaultMount = path[..length];
        options.VaultPath = path[(length + 1)..];
    }

    private static CliFailureException CreateUsageError(string message) => new(message, ExitCodes.Usage);
}
