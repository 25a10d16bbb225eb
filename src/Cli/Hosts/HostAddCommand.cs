using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>Implements <c>cavra host add</c>, which adds a host to the inventory.</summary>
internal static class HostAddCommand
{
    internal static Command Create(CliContext context)
    {
        var name = HostCommands.Resource.CreateNameArgument();
        var address = new Option<string?>("--address")
        {
            Description = "Hostname or IP address (default: the name of the host)",
            HelpName = "ADDRESS",
        };
        var port = new Option<int?>("--port") { Description = "SSH port (default: 22)", HelpName = "PORT" };
        var user = new Option<string>("--user") { Description = "SSH user", Required = true, HelpName = "USER" };
        var key = new Option<string?>("--key")
        {
            Description = "ID of the credential that holds the private key (see cavra credential put)",
            HelpName = "CREDENTIAL",
        };
        var certificate = new Option<bool>("--certificate")
        {
            Description = "Log in with a short-lived certificate restricted to the approved script, instead of a saved key (see cavra host ca)",
        };
        var loginFrom = new Option<string?>("--login-from")
        {
            Description = "Allowed source addresses for --certificate logins",
            HelpName = "ADDRESS[/BITS],...",
        };
        var method = new Option<string?>("--become-method")
        {
            Description = "Privilege escalation method for steps that use `become` (default: sudo)",
            HelpName = "sudo|doas",
        };
        method.AcceptOnlyFromAmong("sudo", "doas");
        var password = new Option<string?>("--become-credential")
        {
            Description = "ID of the credential that holds the sudo password",
            HelpName = "CREDENTIAL",
        };
        var hostKeys = new Option<string[]>("--host-key")
        {
            Description = "Trusted host key in known_hosts format (repeatable; see also cavra host scan)",
            HelpName = "'TYPE BASE64'",
        };
        var labels = new Option<string[]>("--label", "-l") { Description = "Label to use in host selectors (repeatable)", HelpName = "KEY=VALUE" };
        var environment = HostCommands.CreateEnvironmentOption("Environment the host belongs to");
        environment.Required = true;
        var jump = new Option<string?>("--jump") { Description = "Jump host from the inventory to connect through", HelpName = "HOST" };
        var replace = new Option<bool>("--replace") { Description = "Replace an existing host with this name" };
        var command = new Command("add", "Add a host")
        {
            name, address, port, user, key, certificate, loginFrom, method, password, hostKeys, labels, environment, jump, replace,
        };
        return command.WithApiHandler(context, "admin", async call =>
        {
            var pairs = (call.GetValue(labels) ?? []).Select(l => l.Split('=', 2)).ToList();
            if (pairs.Find(p => p.Length < 2) is { } invalidLabel)
                throw new CliFailureException($"--label {invalidLabel[0]} must have the format KEY=VALUE, such as role=web.", ExitCodes.Usage);
            var stored = await SaveHostAsync(call, call.GetValue(name), json =>
            {
                json.WriteString("address", call.GetValue(address) ?? call.GetValue(name));
                json.WriteNumber("port", call.GetValue(port) ?? 22);
                json.WriteString("user", call.GetValue(user));
                json.WriteString("environment", call.GetValue(environment));
                json.WriteString("jump_host", call.GetValue(jump));
                json.WriteString("key_credential", call.GetValue(key));
                // Send these fields only when set, because a server on the previous release rejects unknown fields.
                if (call.GetValue(certificate)) json.WriteBoolean("certificate", true);
                if (call.GetValue(loginFrom) is { } networks) json.WriteString("login_from", networks);
                if (call.GetValue(method) is { } becomeMethod) json.WriteString("become_method", becomeMethod);
                if (call.GetValue(password) is { } credentialId) json.WriteString("become_credential", credentialId);
                json.WriteStartArray("host_keys");
                foreach (var hostKey in call.GetValue(hostKeys) ?? []) json.WriteStringValue(hostKey);
                json.WriteEndArray();
                json.WriteStartObject("labels");
                foreach (var pair in pairs.DistinctBy(p => p[0], StringComparer.Ordinal)) json.WriteString(pair[0], pair[1]);
                json.WriteEndObject();
                if (!call.GetValue(replace)) json.WriteNumber("version", 0);
            });
            if (call.Printer.IsJson) call.Printer.PrintJson(stored);
            else HostCommands.PrintHost(call, stored);
            if (!stored.GetItems("host_keys").Any())
                call.Printer.PrintStatus($"Steps cannot connect until you save a host key: {CliExecutable.Name} host scan {stored.GetText("name")}");
            return ExitCodes.Ok;
        });
    }

    internal static Task<JsonElement> SaveHostAsync(ApiCommandContext call, string name, Action<Utf8JsonWriter> writeProperties) =>
        call.Api.PutAsync(HostCommands.Resource.GetResourcePath(name), writeProperties, call.CancellationToken);
}
