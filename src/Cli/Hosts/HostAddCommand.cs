using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>Implements <c>cavra host add</c>, which adds a host to the inventory.</summary>
internal sealed class HostAddCommand
{
    private readonly Argument<string> _name = HostCommands.Resource.CreateNameArgument();

    private readonly Option<string?> _address = new("--address")
    {
        Description = "Hostname or IP address (default: the host's name in the inventory)",
        HelpName = "ADDRESS",
    };

    private readonly Option<int?> _port = new("--port") { Description = "SSH port (default: 22)", HelpName = "PORT" };
    private readonly Option<string> _user = new("--user") { Description = "SSH user", Required = true, HelpName = "USER" };

    private readonly Option<string?> _key = new("--key")
    {
        Description = "ID of the saved credential that contains the SSH private key (see `cavra credential put`)",
        HelpName = "CREDENTIAL",
    };

    private readonly Option<bool> _certificate = new("--certificate")
    {
        Description = "Log in with short-lived SSH certificates instead of a saved key (see `cavra host ca`). Each certificate can run only the "
            + "script that was approved for the step.",
    };

    private readonly Option<string?> _loginFrom = new("--login-from")
    {
        Description = "IP addresses or CIDR ranges from which the host accepts certificate logins (used with --certificate; default: any address)",
        HelpName = "ADDRESS[/BITS],...",
    };

    private readonly Option<string?> _keyExchange = new("--key-exchange")
    {
        Description = "SSH key exchange algorithms to offer, in order of preference (default: OpenSSH's default list). curve25519-sha256 uses less "
            + "CPU time, but is not quantum-resistant.",
        HelpName = "ALGORITHM,...",
    };

    private readonly Option<bool> _loginProfile = new("--login-profile")
    {
        Description = "Give SSH steps the environment variables that the user's login profile exports, such as PATH (default: no profile is loaded)",
    };

    private readonly Option<string?> _method = new("--become-method")
    {
        Description = "Program used to run commands as another user, for runbook steps that set `become` (default: sudo)",
        HelpName = "sudo|doas",
    };

    private readonly Option<string?> _password = new("--become-credential")
    {
        Description = "ID of the credential that holds the sudo password",
        HelpName = "CREDENTIAL",
    };

    private readonly Option<string[]> _hostKeys = new("--host-key")
    {
        Description = "Public SSH host key to trust, in known_hosts format (repeatable). You can also fetch the keys later with `cavra host scan`.",
        HelpName = "'TYPE BASE64'",
    };

    private readonly Option<string[]> _labels = new("--label", "-l")
    {
        Description = "Label for selecting the host in runbooks and commands, such as role=web (repeatable)",
        HelpName = "KEY=VALUE",
    };

    private readonly Option<string?> _environment = HostCommands.CreateEnvironmentOption("Environment the host belongs to");
    private readonly Option<string?> _jump = new("--jump")
    {
        Description = "Name of another host in the inventory to use as a jump host (bastion)",
        HelpName = "HOST",
    };
    private readonly Option<bool> _replace = new("--replace") { Description = "Replace the host if one with this name already exists" };

    internal static Command Create(CliContext context) => new HostAddCommand().BuildCommand(context);

    private Command BuildCommand(CliContext context)
    {
        _method.AcceptOnlyFromAmong("sudo", "doas");
        _environment.Required = true;
        var command = new Command("add", "Add an SSH host to the inventory")
        {
            _name, _address, _port, _user, _key, _certificate, _loginFrom, _keyExchange, _method, _password, _hostKeys, _labels, _environment, _jump,
            _loginProfile, _replace,
        };
        return command.WithApiHandler(context, "admin", AddHostAsync);
    }

    private async Task<int> AddHostAsync(ApiCommandContext call)
    {
        var pairs = (call.GetValue(_labels) ?? []).Select(l => l.Split('=', 2)).ToList();
        if (pairs.Find(p => p.Length < 2) is { } invalidLabel)
            throw new CliFailureException($"--label {invalidLabel[0]} must have the format KEY=VALUE, such as role=web.", ExitCodes.Usage);
        var stored = await SaveHostAsync(call, call.GetValue(_name), json =>
        {
            json.WriteString("address", call.GetValue(_address) ?? call.GetValue(_name));
            json.WriteNumber("port", call.GetValue(_port) ?? 22);
            json.WriteString("user", call.GetValue(_user));
            json.WriteString("environment", call.GetValue(_environment));
            json.WriteString("jump_host", call.GetValue(_jump));
            json.WriteString("key_credential", call.GetValue(_key));
            // Send these fields only when set, because a server on the previous release rejects unknown fields.
            if (call.GetValue(_certificate)) json.WriteBoolean("certificate", true);
            if (call.GetValue(_loginFrom) is { } networks) json.WriteString("login_from", networks);
            if (call.GetValue(_keyExchange) is { } algorithms) json.WriteString("key_exchange", algorithms);
            if (call.GetValue(_loginProfile)) json.WriteBoolean("login_profile", true);
            if (call.GetValue(_method) is { } becomeMethod) json.WriteString("become_method", becomeMethod);
            if (call.GetValue(_password) is { } credentialId) json.WriteString("become_credential", credentialId);
            json.WriteStartArray("host_keys");
            foreach (var hostKey in call.GetValue(_hostKeys) ?? []) json.WriteStringValue(hostKey);
            json.WriteEndArray();
            json.WriteStartObject("labels");
            foreach (var pair in pairs.DistinctBy(p => p[0], StringComparer.Ordinal)) json.WriteString(pair[0], pair[1]);
            json.WriteEndObject();
            if (!call.GetValue(_replace)) json.WriteNumber("version", 0);
        });
        if (call.Printer.IsJson) call.Printer.PrintJson(stored);
        else HostCommands.PrintHost(call, stored);
        if (!stored.GetItems("host_keys").Any())
            call.Printer.PrintStatus($"Steps cannot connect until you save a host key: {CliExecutable.Name} host scan {stored.GetText("name")}");
        return ExitCodes.Ok;
    }

    internal static Task<JsonElement> SaveHostAsync(ApiCommandContext call, string name, Action<Utf8JsonWriter> writeProperties) =>
        call.Api.PutAsync(HostCommands.Resource.GetResourcePath(name), writeProperties, call.CancellationToken);
}
