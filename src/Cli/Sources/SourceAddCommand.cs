using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Cli.Sources;

/// <summary>Implements <c>cavra source add</c>, which adds a Git repository and syncs its runbooks.</summary>
internal sealed class SourceAddCommand(CliContext context)
{
    private const int MaxSignersFileBytes = 64 * 1024;

    private readonly Argument<string> _name = SourceCommands.Resource.CreateNameArgument();
    private readonly Option<string> _url = new("--git") { Description = "HTTPS or SSH URL of the repository", Required = true, HelpName = "URL" };
    private readonly Option<string?> _branch = new("--ref") { Description = "Branch, tag or commit ID to sync (default: main)", HelpName = "NAME" };

    private readonly Option<string?> _path = new("--path")
    {
        Description = "Directory that contains the runbooks (default: the whole repository)",
        HelpName = "FOLDER",
    };

    private readonly Option<string?> _every = new("--every") { Description = "Polling interval, at least 5s (default: 1m)", HelpName = "TIME" };

    private readonly Option<string?> _credential = new("--credential")
    {
        Description = "ID of the saved credential to access the repository with (see `cavra credential put`). The credential can contain a token, a "
            + "user:token pair or an SSH key.",
        HelpName = "CREDENTIAL",
    };

    private readonly Option<string[]> _hostKeys = new("--host-key")
    {
        Description = "Trusted SSH host key of the Git server, in known_hosts format (repeatable)",
        HelpName = "'TYPE BASE64'",
    };

    private readonly Option<string?> _signers = new("--signers")
    {
        Description = "Accept only commits signed by a key in this file (OpenSSH allowed signers or PGP public keys)",
        HelpName = "FILE",
    };

    private readonly Option<string?> _inventory = new("--inventory")
    {
        Description = "Path of a host inventory file or directory in the repository",
        HelpName = "PATH",
    };

    private readonly Option<string?> _environment = new("--environment")
    {
        Description = "Default environment for hosts that do not specify one in the inventory file",
        HelpName = "ENVIRONMENT",
    };

    private readonly Option<string?> _user = new("--user")
    {
        Description = "Default SSH user for hosts that do not specify one in the inventory file",
        HelpName = "USER",
    };

    private readonly Option<string?> _key = new("--key")
    {
        Description = "ID of the saved credential (an SSH private key) to assign to imported hosts that do not have a key yet",
        HelpName = "CREDENTIAL",
    };

    private readonly Option<bool> _adopt = new("--adopt")
    {
        Description = "Let the inventory take over existing hosts that were added manually or imported from another source",
    };

    private readonly Option<string?> _policy = new("--policy")
    {
        Description = "Path of a policy file in the repository. Each change to the file takes effect only after an admin accepts it.",
        HelpName = "PATH",
    };

    private readonly Option<bool> _replace = new("--replace") { Description = "Replace the source if one with this name already exists" };

    internal static Command Create(CliContext context) => new SourceAddCommand(context).BuildCommand();

    internal static int ParseIntervalSeconds(string text) => DurationFormat.TryParse(text, out var interval)
        ? (int)interval.TotalSeconds
        : throw new CliFailureException($"--every {text} must be a duration such as 30s or 5m.", ExitCodes.Usage);

    internal static Task<string> ReadSignersAsync(ApiCommandContext call, string file) =>
        UserTextFileReader.ReadTextAsync(call.Context, file, MaxSignersFileBytes, "64 KiB", call.CancellationToken);

    private Command BuildCommand()
    {
        var command = new Command("add", "Add a Git repository as a runbook source and sync its runbooks")
        {
            _name, _url, _branch, _path, _every, _credential, _hostKeys, _signers, _inventory, _environment, _user, _key, _adopt, _policy,
            _replace,
        };
        return command.WithApiHandler(context, "admin", AddSourceAsync);
    }

    private async Task<int> AddSourceAsync(ApiCommandContext call)
    {
        int? interval = call.GetValue(_every) is { } text ? ParseIntervalSeconds(text) : null;
        var allowedSigners = call.GetValue(_signers) is { } file ? await ReadSignersAsync(call, file) : null;
        var request = new SourceRequest
        {
            Url = call.GetValue(_url),
            Ref = call.GetValue(_branch),
            Path = call.GetValue(_path),
            EverySeconds = interval,
            Credential = call.GetValue(_credential),
            HostKeys = call.GetValue(_hostKeys) ?? [],
            Signers = allowedSigners,
            Inventory = call.GetValue(_inventory),
            Environment = call.GetValue(_environment),
            User = call.GetValue(_user),
            KeyCredential = call.GetValue(_key),
            Adopt = call.GetValue(_adopt) ? true : null,
            Policy = call.GetValue(_policy),
            Version = call.GetValue(_replace) ? null : 0,
        };
        await call.Client.Sources[call.GetValue(_name)].PutAsync(request, call.CancellationToken);
        return await SourceCommands.SyncAndPrintStatusAsync(call, call.GetValue(_name));
    }
}
