using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>Implements <c>cavra host add</c>, which adds a host to the inventory.</summary>
internal static class HostAdd
{
    internal static Command Create(CliContext context)
    {
        var name = HostCommands.Kind.Name();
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
        var from = new Option<string?>("--login-from")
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
        var environment = HostCommands.Environment("Environment the host belongs to");
        environment.Required = true;
        var jump = new Option<string?>("--jump") { Description = "Jump host from the inventory to connect through", HelpName = "HOST" };
        var replace = new Option<bool>("--replace") { Description = "Replace an existing host with this name" };
        var command = new Command("add", "Add a host")
        {
            name, address, port, user, key, certificate, from, method, password, hostKeys, labels, environment, jump, replace,
        };
        return command.Acting(context, "admin", async call =>
        {
            var pairs = (call.Value(labels) ?? []).Select(l => l.Split('=', 2)).ToList();
            if (pairs.Find(p => p.Length < 2) is { } wrong)
                throw new CliFailureException($"--label {wrong[0]} must have the format KEY=VALUE, such as role=web.", ExitCodes.Usage);
            var stored = await Put(call, call.Value(name), json =>
            {
                json.WriteString("address", call.Value(address) ?? call.Value(name));
                json.WriteNumber("port", call.Value(port) ?? 22);
                json.WriteString("user", call.Value(user));
                json.WriteString("environment", call.Value(environment));
                json.WriteString("jump_host", call.Value(jump));
                json.WriteString("key_credential", call.Value(key));
                // Send these fields only when set, because a server on the previous release rejects unknown fields.
                if (call.Value(certificate)) json.WriteBoolean("certificate", true);
                if (call.Value(from) is { } networks) json.WriteString("login_from", networks);
                if (call.Value(method) is { } by) json.WriteString("become_method", by);
                if (call.Value(password) is { } secret) json.WriteString("become_credential", secret);
                json.WriteStartArray("host_keys");
                foreach (var hostKey in call.Value(hostKeys) ?? []) json.WriteStringValue(hostKey);
                json.WriteEndArray();
                json.WriteStartObject("labels");
                foreach (var pair in pairs.DistinctBy(p => p[0], StringComparer.Ordinal)) json.WriteString(pair[0], pair[1]);
                json.WriteEndObject();
                if (!call.Value(replace)) json.WriteNumber("version", 0);
            });
            if (call.Printer.Json) call.Printer.Document(stored);
            else HostCommands.Print(call, stored);
            if (!stored.Items("host_keys").Any())
                call.Printer.Remark($"Steps cannot connect until you save a host key: {ThisCommand.Name} host scan {stored.Text("name")}");
            return ExitCodes.Ok;
        });
    }

    internal static Task<JsonElement> Put(ApiCall call, string name, Action<Utf8JsonWriter> members) =>
        call.Api.PutAsync(HostCommands.Kind.Path(name), members, call.Stop);
}
