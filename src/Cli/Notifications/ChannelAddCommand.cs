using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Hooks;
using Cavra.Actors.Cli.Investigations.Guided;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Notifications;

namespace Cavra.Actors.Cli.Notifications;

/// <summary>Implements <c>cavra notification channel add</c>. Secrets come from a prompt, a file or standard input, never from arguments.</summary>
internal sealed class ChannelAddCommand
{
    private const string StandardInput = "-";

    private readonly Argument<string> _name = ChannelCommands.CreateNameArgument();

    private readonly Option<string?> _type = new("--type")
    {
        Description = "slack, teams, google_chat, webhook, email, pagerduty, jira, servicenow, splunk, datadog or sentinel. By default, a Slack, "
            + "Teams or Google Chat URL selects its type, and any other URL is a webhook.",
        HelpName = "TYPE",
    };

    private readonly Option<string[]> _environments = CreateListOption("--environment", "ENV", "Report only on this environment");
    private readonly Option<string[]> _runbooks = CreateListOption("--runbook", "ID", "Report only on this runbook");
    private readonly Option<string[]> _owners = CreateListOption("--owner", "OWNER", "Report only on runbooks with this `owner`");

    private readonly Option<string[]> _teams = CreateListOption("--team", "GROUP", "Report this group's restricted runs, and leave out those of other teams");
    private readonly Option<string[]> _events = CreateListOption(
        "--event", "EVENT", "Send only this event, instead of those that need a person or report a failure");

    private readonly Option<string[]> _settings = CreateListOption("--set", "NAME=VALUE", "Other setting of the type, such as project=OPS");

    private readonly Option<string[]> _secrets = CreateListOption(
        "--secret", "NAME[=FILE]", $"Secret to read from a file or a prompt: {string.Join(", ", NotificationChannel.SecretNames)}");

    private readonly Option<bool?> _onlyTeams = new("--only-teams")
    {
        Description = "Whether to leave out other teams' events. With `false`, they are announced without details",
    };

    private readonly Option<bool> _replace = new("--replace") { Description = "Replace the channel if one with this name already exists" };

    // Users try this first, and an unknown option would not tell them how to pass the URL.
    private readonly Option<string?> _url = new("--url") { Hidden = true };

    internal static Command Create(CliContext context) => new ChannelAddCommand().BuildCommand(context);

    private static Option<string[]> CreateListOption(string name, string helpName, string description) =>
        new(name) { Description = description + " (repeatable)", HelpName = helpName };

    private Command BuildCommand(CliContext context) => new Command(
        "add",
        "Add a notification channel\n"
            + "The URL (for PagerDuty or Datadog, the key) is read from a prompt or from standard input, and is stored encrypted.")
    {
        _name, _type, _environments, _runbooks, _owners, _teams, _onlyTeams, _events, _settings, _secrets, _replace, _url,
    }.WithApiHandler(context, "admin", AddChannelAsync);

    private async Task<int> AddChannelAsync(ApiCommandContext call)
    {
        if (call.GetValue(_url) is not null)
            throw CreateUsageError("a URL is a secret, and other users can see arguments. Omit --url and enter the URL at the prompt, or add: < FILE");
        var settings = ReadSettings(call);
        var secrets = await ReadSecretsAsync(call, settings);
        var saved = await SaveChannelAsync(call, settings, secrets);
        return call.Printer.PrintResponse(saved, () => PrintChannel(call, saved));
    }

    private Task<NotificationConnectorView> SaveChannelAsync(
        ApiCommandContext call, Dictionary<string, string> settings, Dictionary<string, string> secrets)
    {
        var request = new NotificationChannelRequest
        {
            Type = call.GetValue(_type),
            Environments = ReadList(call, _environments),
            Runbooks = ReadList(call, _runbooks),
            Owners = ReadList(call, _owners),
            Teams = call.GetValue(_teams) is { Length: > 0 } ? ReadList(call, _teams) : null,
            OnlyTeams = call.GetValue(_onlyTeams),
            Events = ReadList(call, _events),
            Settings = settings,
            Version = call.GetValue(_replace) ? null : 0,
        };
        foreach (var (name, value) in secrets) request.Set(name, value);
        return call.Client.NotificationChannels[call.GetValue(_name)].PutAsync(request, call.CancellationToken);
    }

    private static IEnumerable<string> ReadList(ApiCommandContext call, Option<string[]> option) =>
        (call.GetValue(option) ?? []).SelectMany(text => text.Split(',', StringSplitOptions.TrimEntries));

    private static void PrintChannel(ApiCommandContext call, NotificationConnectorView channel)
    {
        call.Printer.PrintFields(
            ("channel", channel.Name), ("sends to", $"{channel.Type} at {channel.Host}"),
            ("events", channel.DefaultEvents ? "those that need a person, and failures" : channel.Events.ToText()),
            ("only for", ChannelCommands.FormatFilter(channel)), ("teams", channel.Teams.ToText() + (channel.OnlyTeams ? " only" : "")));
        foreach (var warning in channel.Warnings) call.Printer.PrintStatus($"warning: {warning}");
        if (channel.UntestableReason.Length == 0)
            call.Printer.PrintStatus($"Test it with: {call.Context.CommandName} notification channel test {channel.Name}");
    }

    private Dictionary<string, string> ReadSettings(ApiCommandContext call)
    {
        var settings = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var text in call.GetValue(_settings) ?? [])
        {
            if (text.Split('=', 2) is not [var name, var value]) throw CreateUsageError("--set must have the format NAME=VALUE.");
            if (NotificationChannel.SecretNames.Contains(name))
                throw CreateUsageError($"{name} is a secret, and other users can see arguments. Pass --secret {name}=FILE, or --secret {name} for a prompt.");
            settings[name] = name == "to" && settings.TryGetValue(name, out var earlier) ? $"{earlier},{value}" : value;
        }

        return settings;
    }

    private async Task<Dictionary<string, string>> ReadSecretsAsync(ApiCommandContext call, Dictionary<string, string> settings)
    {
        var sources = (call.GetValue(_secrets) ?? []).Select(text => text.Split('=', 2))
            .Select(parts => (Name: parts[0], Path: parts.ElementAtOrDefault(1) ?? StandardInput)).ToList();
        if (sources.Exists(source => !NotificationChannel.SecretNames.Contains(source.Name)))
            throw CreateUsageError($"--secret must be NAME or NAME=FILE, where NAME is one of {string.Join(", ", NotificationChannel.SecretNames)}.");
        var needed = GetNeededSecret(call.GetValue(_type)?.ToLowerInvariant(), settings);
        if (needed.Length > 0 && !sources.Exists(source => needed.Contains(source.Name, StringComparer.Ordinal)))
            sources.Insert(0, (needed[0], StandardInput));
        if (!call.Context.CanPrompt && sources.FindAll(source => source.Path == StandardInput) is [var first, var second, ..])
            throw CreateUsageError($"standard input can supply only one secret, the {first.Name}. Pass --secret {second.Name}=FILE.");
        var secrets = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, path) in sources) secrets[name] = await ReadSecretAsync(call, name, path);
        return secrets;
    }

    /// <summary>Returns the names of the secret that a type cannot work without, any one of which is enough.</summary>
    private static string[] GetNeededSecret(string? type, Dictionary<string, string> settings) => type switch
    {
        null or "slack" when settings.ContainsKey("channel") => ["token"],
        "pagerduty" => ["token", "api_key"],
        "datadog" => ["api_key", "token"],
        "email" when settings.ContainsKey("token_url") => ["client_secret"],
        "email" => settings.ContainsKey("username") ? ["password"] : [],
        _ => ["url"],
    };

    private static async Task<string> ReadSecretAsync(ApiCommandContext call, string name, string path)
    {
        string value;
        try
        {
            value = path == StandardInput && call.Context.CanPrompt
                ? await (await AnswerReader.OpenAsync(call.Context))!.AskAsync($"Enter the {name} (input is hidden): ", isSecret: true)
                : await HookRequestBodyHelper.ReadInputFileAsync(call.Context, path, call.CancellationToken);
        }
        catch (EndOfStreamException)
        {
            value = "";
        }
        catch (CliFailureException) when (path != StandardInput)
        {
            // The usual message repeats the path, which may be the secret itself.
            throw CreateUsageError($"cannot read the file of --secret {name}. After the equals sign, specify a file that contains the {name}.");
        }

        return value.Trim() is { Length: > 0 } trimmed
            ? trimmed
            : throw CreateUsageError($"the {name} is empty. Enter it at the prompt, pipe it to standard input, or pass --secret {name}=FILE.");
    }

    private static CliFailureException CreateUsageError(string message) => new(message, ExitCodes.Usage);
}
