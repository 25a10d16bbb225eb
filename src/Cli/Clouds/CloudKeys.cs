using System.CommandLine;
using System.CommandLine.Parsing;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Investigations.Guided;
using Cavra.Actors.Cli.Targets;
using Cavra.Actors.Client.Models;
using CloudKeyFile = Cavra.Actors.Clouds.CloudKeyFile;
using CloudProviders = Cavra.Actors.Clouds.CloudProviders;

namespace Cavra.Actors.Cli.Clouds;

/// <summary>The keys that <c>cavra cloud add</c> and <c>edit</c> store as a cloud's credentials.</summary>
internal sealed class CloudKeys
{
    internal static readonly string[] OptionNames = [.. TargetCredentials.Logins.Select(GetOptionName)];

    private const string Prefix = "cloud";
    private const int MaxBytes = 16 * 1024;

    private readonly TargetCredentials _credentials = new(Prefix);
    private readonly Dictionary<string, string> _texts = new(StringComparer.Ordinal);

    internal static IEnumerable<Option> CreateOptions() => TargetCredentials.Logins.Select(login => new Option<string?>(GetOptionName(login))
    {
        Description = $"File with the {login} login, which is stored as a credential: NAME=VALUE lines, a Google key file or a token "
            + "(use - for standard input)",
        HelpName = "FILE",
    });

    internal static void ValidateOptions(CommandResult result)
    {
        foreach (var login in TargetCredentials.Logins)
        {
            string[] choices = [GetOptionName(login), $"--{login}-credential", $"--{login}-role"];
            if (choices.Count(name => result.GetResult(name) is not null) > 1)
                result.AddError($"Specify only one of {string.Join(", ", choices)}.");
        }
    }

    internal static Task DeleteUnusedAsync(ApiCommandContext call, InventoryCloud former) =>
        new TargetCredentials(Prefix).DeleteUnusedAsync(call, GetIds(former));

    /// <summary>Reads the key that the login's option names, and returns the ID that it will have. Returns null without the option.</summary>
    internal async Task<string?> ReadAsync(ApiCommandContext call, string cloud, string login)
    {
        if (call.Parsed.GetValue<string?>(GetOptionName(login)) is not { } path)
            return null;
        var text = path == "-" && call.Context.CanPrompt
            ? await (await AnswerReader.OpenAsync(call.Context))!.AskAsync($"Token of the {login} login: ", isSecret: true)
            : await UserTextFileReader.ReadTextAsync(call.Context, path, MaxBytes, "16 KiB", call.CancellationToken);
        _texts[login] = text;
        var id = _credentials.Add(cloud, login, text) ?? throw new CliFailureException($"the {login} key is empty.", ExitCodes.Usage);
        return _credentials.HasRepeatedSecret
            ? throw new CliFailureException("the read key must differ from the write key, because reads get it without approval.", ExitCodes.Usage)
            : id;
    }

    /// <summary>Refuses a file of variables that a worker could not read, before it replaces a key that works.</summary>
    internal void VerifyFiles(string provider, string? tokenVariable)
    {
        if (provider == CloudProviders.Google || !string.IsNullOrEmpty(tokenVariable))
            return;
        foreach (var (login, text) in _texts)
        {
            try
            {
                CloudKeyFile.Parse(Encoding.UTF8.GetBytes(text));
            }
            catch (FormatException error)
            {
                throw new CliFailureException($"{GetOptionName(login)}: {error.Message}.", ExitCodes.Usage);
            }
        }
    }

    internal Task<T> SaveWithAsync<T>(ApiCommandContext call, string environment, InventoryCloud? stored, Func<Task<T>> saveCloud) =>
        _credentials.SaveWithAsync(call, environment, stored is null ? null : GetIds(stored), saveCloud);

    private static string GetOptionName(string login) => $"--{login}-key-file";

    private static TargetCredentialIds GetIds(InventoryCloud cloud) =>
        new(cloud.Name, cloud.Environment, cloud.ReadCredential, cloud.WriteCredential);
}
