using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Cli.Sources;

/// <summary>Implements <c>cavra source add</c>, which adds a Git repository and syncs its runbooks.</summary>
internal static class SourceAddCommand
{
    private const int MaxSignersFileBytes = 64 * 1024;

    internal static Command Create(CliContext context)
    {
        var name = SourceCommands.Resource.CreateNameArgument();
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
        var user = new Option<string?>(
            "--user")
        { Description = "Default SSH user for hosts that do not specify one in the inventory file", HelpName = "USER" };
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
        return command.WithApiHandler(context, "admin", async call =>
        {
            var interval = call.GetValue(every) is not { } text ? (TimeSpan?)null
                : DurationFormat.TryParse(text, out var parsed) ? parsed
                : throw new CliFailureException($"--every {text} must be a duration such as 30s or 5m.", ExitCodes.Usage);
            var allowedSigners = call.GetValue(signers) is { } file
                ? Encoding.UTF8.GetString(
                    await UserTextFileReader.ReadBytesAsync(context, file, MaxSignersFileBytes, "64 KiB", call.CancellationToken))
                : null;
            await call.Api.PutAsync(SourceCommands.Resource.GetResourcePath(call.GetValue(name)), json =>
            {
                json.WriteString("url", call.GetValue(url));
                json.WriteString("ref", call.GetValue(branch));
                json.WriteString("path", call.GetValue(path));
                if (interval is { } time) json.WriteNumber("every_seconds", (int)time.TotalSeconds);
                json.WriteString("credential", call.GetValue(credential));
                json.WriteStartArray("host_keys");
                foreach (var key in call.GetValue(hostKeys) ?? []) json.WriteStringValue(key);
                json.WriteEndArray();
                json.WriteString("signers", allowedSigners);
                json.WriteString("inventory", call.GetValue(inventory));
                json.WriteString("environment", call.GetValue(environment));
                json.WriteString("user", call.GetValue(user));
                json.WriteString("key_credential", call.GetValue(key));
                json.WriteString("policy", call.GetValue(policy));
                if (!call.GetValue(replace)) json.WriteNumber("version", 0);
            }, call.CancellationToken);
            return await SourceCommands.SyncAndPrintStatusAsync(call, call.GetValue(name));
        });
    }
}
