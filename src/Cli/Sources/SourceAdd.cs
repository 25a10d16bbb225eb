using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Cli.Sources;

/// <summary>Implements <c>cavra source add</c>, which adds a Git repository and syncs its runbooks.</summary>
internal static class SourceAdd
{
    private const int MostSigners = 64 * 1024;

    internal static Command Create(CliContext context)
    {
        var name = SourceCommands.Kind.Name();
        var url = new Option<string>("--git") { Description = "Repository URL (HTTPS or SSH)", Required = true, HelpName = "URL" };
        var branch = new Option<string?>("--ref") { Description = "Branch or tag to sync (default: main)", HelpName = "NAME" };
        var path = new Option<string?>("--path")
        {
            Description = "Directory that contains the runbooks (default: the whole repository)",
            HelpName = "FOLDER",
        };
        var every = new Option<string?>("--every") { Description = "Polling interval, at least 5s (default: 1m)", HelpName = "TIME" };
        var credential = new Option<string?>("--credential")
        {
            Description = "ID of the credential for the repository: a token, user:token or SSH key (see cavra credential put)",
            HelpName = "CREDENTIAL",
        };
        var hostKeys = new Option<string[]>("--host-key")
        {
            Description = "Trusted SSH host key of the Git server, in known_hosts format (repeatable)",
            HelpName = "'TYPE BASE64'",
        };
        var signers = new Option<string?>("--signers")
        {
            Description = "Accept only commits signed by a key in this file (OpenSSH allowed signers or PGP public keys)",
            HelpName = "FILE",
        };
        var inventory = new Option<string?>("--inventory") { Description = "Path of a host inventory file in the repository", HelpName = "PATH" };
        var environment = new Option<string?>("--environment")
        {
            Description = "Default environment for hosts that do not specify one in the inventory file",
            HelpName = "ENVIRONMENT",
        };
        var user = new Option<string?>("--user") { Description = "Default SSH user for hosts that do not specify one in the inventory file", HelpName = "USER" };
        var key = new Option<string?>("--key")
        {
            Description = "ID of the SSH key credential to use for hosts that have no key yet",
            HelpName = "CREDENTIAL",
        };
        var policy = new Option<string?>("--policy")
        {
            Description = "Path of a policy file in the repository; an admin must accept each change",
            HelpName = "PATH",
        };
        var replace = new Option<bool>("--replace") { Description = "Replace an existing repository with this name" };
        var command = new Command("add", "Add a repository and sync its runbooks")
        {
            name, url, branch, path, every, credential, hostKeys, signers, inventory, environment, user, key, policy, replace,
        };
        return command.Acting(context, "admin", async call =>
        {
            var interval = call.Value(every) is not { } text ? (TimeSpan?)null
                : DurationText.TryParse(text, out var parsed) ? parsed
                : throw new CliFailureException($"--every {text} must be a duration such as 30s or 5m.", ExitCodes.Usage);
            var allowed = call.Value(signers) is { } file
                ? Encoding.UTF8.GetString(await TextFile.Read(context, file, MostSigners, "64 KiB", call.Stop))
                : null;
            await call.Api.PutAsync(SourceCommands.Kind.Path(call.Value(name)), json =>
            {
                json.WriteString("url", call.Value(url));
                json.WriteString("ref", call.Value(branch));
                json.WriteString("path", call.Value(path));
                if (interval is { } time) json.WriteNumber("every_seconds", (int)time.TotalSeconds);
                json.WriteString("credential", call.Value(credential));
                json.WriteStartArray("host_keys");
                foreach (var key in call.Value(hostKeys) ?? []) json.WriteStringValue(key);
                json.WriteEndArray();
                json.WriteString("signers", allowed);
                json.WriteString("inventory", call.Value(inventory));
                json.WriteString("environment", call.Value(environment));
                json.WriteString("user", call.Value(user));
                json.WriteString("key_credential", call.Value(key));
                json.WriteString("policy", call.Value(policy));
                if (!call.Value(replace)) json.WriteNumber("version", 0);
            }, call.Stop);
            return await SourceCommands.LookAt(call, call.Value(name));
        });
    }
}
