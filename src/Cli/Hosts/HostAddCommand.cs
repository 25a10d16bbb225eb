using System.CommandLine;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>Implements <c>cavra host add</c>, which adds hosts to the inventory.</summary>
internal sealed class HostAddCommand
{
    private const int MaxHosts = 100;

    private readonly Argument<string[]> _names = new("HOST")
    {
        Description = "Names of the hosts. To give an address, write NAME=ADDRESS or NAME=ADDRESS:PORT.",
        Arity = ArgumentArity.OneOrMore,
    };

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

    private readonly Option<string?> _keyFile = new("--key-file")
    {
        Description = "SSH private key to log in with. It is saved as a credential of the environment.",
        HelpName = "FILE",
    };

    private readonly Option<bool> _yes = new("--yes", "-y") { Description = "Trust the fetched host keys without prompting" };

    internal static Command Create(CliContext context) => new HostAddCommand().BuildCommand(context);

    private Command BuildCommand(CliContext context)
    {
        _method.AcceptOnlyFromAmong("sudo", "doas");
        _environment.Required = true;
        var command = new Command(
            "add",
            "Add SSH hosts to the inventory\n"
                + "With several hosts, NAME=ADDRESS, --key-file or --yes, the command also fetches the host keys, asks you once to confirm them, "
                + "and tests each login.")
        {
            _names, _address, _port, _user, _key, _certificate, _loginFrom, _keyExchange, _method, _password, _hostKeys, _labels, _environment, _jump,
            _loginProfile, _replace, _keyFile, _yes,
        };
        return command.WithApiHandler(context, "admin", AddHostsAsync);
    }

    private async Task<int> AddHostsAsync(ApiCommandContext call)
    {
        if (call.GetValue(_names) is not [var name] || name.Contains('=', StringComparison.Ordinal) || call.GetValue(_keyFile) is not null
            || call.GetValue(_yes))
            return await SetUpHostsAsync(call);
        var settings = CreateSettings(call, new(name, call.GetValue(_address) ?? name, call.GetValue(_port) ?? 22), call.GetValue(_key));
        if (!call.GetValue(_replace)) settings["version"] = 0;
        var stored = await SaveHostAsync(call, name, settings);
        if (call.Printer.IsJson) call.Printer.PrintJson(stored);
        else HostCommands.PrintHost(call, stored);
        if (!stored.GetItems("host_keys").Any())
            call.Printer.PrintStatus($"Steps cannot connect until you save a host key: {CliExecutable.Name} host scan {stored.GetText("name")}");
        return ExitCodes.Ok;
    }

    private async Task<int> SetUpHostsAsync(ApiCommandContext call)
    {
        var names = call.GetValue(_names);
        if (names.Length > MaxHosts)
            throw new CliFailureException($"specify at most {MaxHosts} hosts. For more, use `{CliExecutable.Name} host import`.", ExitCodes.Usage);
        if (call.GetValue(_address) is not null && (names.Length > 1 || names[0].Contains('=', StringComparison.Ordinal)))
            throw new CliFailureException("--address is for a single plain name. Write each host as NAME=ADDRESS instead.", ExitCodes.Usage);
        if (call.GetValue(_keyFile) is not null && (call.GetValue(_key) is not null || call.GetValue(_certificate)))
            throw new CliFailureException("specify only one of --key-file, --key and --certificate.", ExitCodes.Usage);
        var endpoints = names.Select(n => HostEndpoint.Parse(n, call.GetValue(_user)!, call.GetValue(_address), call.GetValue(_port) ?? 22)).ToList();
        if (endpoints.GroupBy(e => e.Name, StringComparer.Ordinal).FirstOrDefault(same => same.Count() > 1) is { } repeated)
            throw new CliFailureException($"{repeated.Key} is listed twice.", ExitCodes.Usage);
        using var key = call.GetValue(_keyFile) is { } path ? await SshKeyFile.ReadAsync(call.Context, path) : null;
        var setup = new HostSetup(call, endpoint => CreateSettings(call, endpoint, key?.CredentialId ?? call.GetValue(_key)))
        {
            Key = key,
            ShouldReplace = call.GetValue(_replace),
            IsConfirmed = call.GetValue(_yes),
        };
        return await setup.RunAsync(endpoints);
    }

    private JsonObject CreateSettings(ApiCommandContext call, HostEndpoint endpoint, string? keyCredential)
    {
        var labels = new JsonObject();
        foreach (var label in call.GetValue(_labels) ?? [])
        {
            if (label.Split('=', 2) is not [var key, var value])
                throw new CliFailureException($"--label {label} must have the format KEY=VALUE, such as role=web.", ExitCodes.Usage);
            labels[key] ??= value;
        }

        var settings = new JsonObject
        {
            ["address"] = endpoint.Address,
            ["port"] = endpoint.Port,
            ["user"] = call.GetValue(_user),
            ["environment"] = call.GetValue(_environment),
            ["jump_host"] = call.GetValue(_jump),
            ["key_credential"] = keyCredential,
        };
        // Send these fields only when set, because a server on the previous release rejects unknown fields.
        if (call.GetValue(_certificate)) settings["certificate"] = true;
        if (call.GetValue(_loginFrom) is { } networks) settings["login_from"] = networks;
        if (call.GetValue(_keyExchange) is { } algorithms) settings["key_exchange"] = algorithms;
        if (call.GetValue(_loginProfile)) settings["login_profile"] = true;
        if (call.GetValue(_method) is { } becomeMethod) settings["become_method"] = becomeMethod;
        if (call.GetValue(_password) is { } credentialId) settings["become_credential"] = credentialId;
        settings["host_keys"] = new JsonArray([.. (call.GetValue(_hostKeys) ?? []).Select(key => JsonValue.Create(key))]);
        settings["labels"] = labels;
        return settings;
    }

    internal static Task<JsonElement> SaveHostAsync(ApiCommandContext call, string name, JsonObject settings) => SaveHostAsync(call, name, json =>
    {
        foreach (var property in settings.ToJsonElement().EnumerateObject()) property.WriteTo(json);
    });

    internal static Task<JsonElement> SaveHostAsync(ApiCommandContext call, string name, Action<Utf8JsonWriter> writeProperties) =>
        call.Api.PutAsync(HostCommands.Resource.GetResourcePath(name), writeProperties, call.CancellationToken);
}
