using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Cli.Sources;

/// <summary><c>cavra source add</c></summary>
internal static class SourceAdd
{
    private const int MostSigners = 64 * 1024;

    internal static Command Create(CliContext context)
    {
        var name = SourceCommands.Kind.Name();
        var url = new Option<string>("--git") { Description = "The repository, over HTTPS or SSH.", Required = true, HelpName = "URL" };
        var branch = new Option<string?>("--ref") { Description = "The branch or tag to follow; main when not given.", HelpName = "NAME" };
        var path = new Option<string?>("--path")
        {
            Description = "The folder with the runbooks; the whole repository when not given.",
            HelpName = "FOLDER",
        };
        var every = new Option<string?>("--every") { Description = "Time between two looks, from 5s; 1m when not given.", HelpName = "TIME" };
        var credential = new Option<string?>("--credential")
        {
            Description = "Id of the credential that reads it (cavra credential put): a token, user:token, or an SSH key.",
            HelpName = "CREDENTIAL",
        };
        var hostKeys = new Option<string[]>("--host-key")
        {
            Description = "Over SSH: a key that the server may show, as in known_hosts. May be repeated.",
            HelpName = "'TYPE BASE64'",
        };
        var signers = new Option<string?>("--signers")
        {
            Description = "Take only commits that one of these signed: an OpenSSH file of allowed signers, or PGP public keys.",
            HelpName = "FILE",
        };
        var inventory = new Option<string?>("--inventory") { Description = "A file of the repository that lists hosts.", HelpName = "PATH" };
        var environment = new Option<string?>("--environment") { Description = "For hosts whose environment the file does not say.", HelpName = "ENVIRONMENT" };
        var user = new Option<string?>("--user") { Description = "For hosts whose user the file does not say.", HelpName = "USER" };
        var key = new Option<string?>("--key") { Description = "Id of the credential for hosts that have none yet.", HelpName = "CREDENTIAL" };
        var policy = new Option<string?>("--policy")
        {
            Description = "A file of the repository with the policy; a change of it waits for an admin.",
            HelpName = "PATH",
        };
        var replace = new Option<bool>("--replace") { Description = "Replace the source if there is one with this name." };
        var command = new Command("add", "Follow a repository, and take its runbooks now.")
        {
            name, url, branch, path, every, credential, hostKeys, signers, inventory, environment, user, key, policy, replace,
        };
        return command.Acting(context, "admin", async call =>
        {
            var interval = call.Value(every) is not { } text ? (TimeSpan?)null
                : DurationText.TryParse(text, out var parsed) ? parsed
                : throw new CliFailureException($"--every {text} must be a time such as 30s or 5m.", ExitCodes.Usage);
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
