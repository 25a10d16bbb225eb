using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Notifications;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Notifications;

/// <summary>A channel to save. The provider's own rules are checked when it is saved.</summary>
internal sealed record NotificationChannelRequest : IApiRequest, IValidatableObject
{
    private const int MaxWordLength = 32;
    private const int MaxValueLength = 4096;
    private const int MaxSettingNameLength = 80;
    private const string SecretNote = ". Stored encrypted, and never returned";

    [Name(MaxWordLength), Description("The type, such as slack (default: a chat service's if the URL belongs to one, otherwise webhook)")]
    public string? Type { get; init; }

    [NameList(NotificationFilter.MaxItems, MaxWordLength), Description("The events to send (default: those that need a person, and failures)")]
    public ImmutableArray<string> Events { get; init; } = [];

    [MaxLength(NotificationFilter.MaxItems), Description("The environments to report on (default: all)")]
    public ImmutableArray<TargetEnvironment> Environments { get; init; } = [];

    [NameList(NotificationFilter.MaxItems, NotificationFilter.MaxItemLength), Description("The runbooks to report on (default: all)")]
    public ImmutableArray<string> Runbooks { get; init; } = [];

    [NameList(NotificationFilter.MaxItems, NotificationFilter.MaxItemLength), Description("The owners whose runbooks to report on (default: all)")]
    public ImmutableArray<string> Owners { get; init; } = [];

    [NameList(NotificationFilter.MaxItems, NotificationFilter.MaxItemLength)]
    [Description("The groups whose restricted runs to report in full (default: none)")]
    public ImmutableArray<string> Teams { get; init; } = [];

    [Description("Whether to leave out the events of other teams (default: as before, or true for a new team's channel)")]
    public bool? OnlyTeams { get; init; }

    [MaxLength(MaxValueLength), Description("The http or https URL" + SecretNote)]
    public string? Url { get; init; }

    [MaxLength(MaxValueLength), Description("An access token, or PagerDuty's routing key" + SecretNote)]
    public string? Token { get; init; }

    [MaxLength(MaxValueLength), Description("The full value of the Authorization header" + SecretNote)]
    public string? Authorization { get; init; }

    [MaxLength(MaxValueLength), Description("An API key, sent in its own header" + SecretNote)]
    public string? ApiKey { get; init; }

    [MaxLength(MaxValueLength), Description("The key that signs webhook deliveries" + SecretNote)]
    public string? Secret { get; init; }

    [MaxLength(MaxValueLength), Description("The password for the mail server" + SecretNote)]
    public string? Password { get; init; }

    [MaxLength(MaxValueLength), Description("The OAuth client secret" + SecretNote)]
    public string? ClientSecret { get; init; }

    [MaxLength(MaxValueLength), Description("A Slack app-level token, for Socket Mode" + SecretNote)]
    public string? AppToken { get; init; }

    [MaxLength(40), Description("Other settings of the type, named as in the configuration file, such as `project`, `to` or `headers.X-Team`")]
    public Dictionary<string, string>? Settings { get; init; }

    [ExpectedVersion]
    public long? Version { get; init; }

    [Description("Whether to keep the saved secrets and headers that the request omits (default: false)")]
    public bool KeepSecrets { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var errors = new FieldErrors();
        if (!IsValidName(NamedResourceHelper.GetResourceName(validationContext.GetHttpContext()), NotificationChannel.MaxNameLength))
            errors.Fail("name", $"must have 1 to {NotificationChannel.MaxNameLength} letters, digits, dots, hyphens or underscores");
        foreach (var (name, value) in Settings ?? [])
        {
            // A name is repeated in errors, so one that may be a misplaced URL or token is rejected without it.
            if (!IsValidName(name, MaxSettingNameLength))
                errors.Fail("settings", "each name must consist of letters, digits, dots, hyphens or underscores");
            else if (NotificationChannel.SecretNames.Contains(name))
                errors.Fail("settings", $"must not contain {name}, which is a secret and has its own field");
            else if (value.Length > MaxValueLength)
                errors.Fail("settings", $"each value must be a string of at most {MaxValueLength} characters");
        }

        return errors;
    }

    public NotificationChannel ToChannel(string name, NotificationChannel? existing)
    {
        var announcedOtherTeams = existing is { Teams.IsEmpty: false, OnlyTeams: false };
        return new()
        {
            Name = name,
            Type = Type ?? "",
            Events = [.. Events.Select(e => e.Trim()).Distinct(StringComparer.Ordinal)],
            Filter = new() { Environments = [.. Environments.Distinct()], Runbooks = Runbooks, Owners = Owners },
            Teams = Teams,
            OnlyTeams = OnlyTeams ?? (!Teams.IsEmpty && !announcedOtherTeams),
        };
    }

    /// <summary>Returns the secrets and the other settings that have a value.</summary>
    public Dictionary<string, string> ToSettings()
    {
        (string Name, string? Value)[] secrets =
        [
            ("url", Url), ("token", Token), ("authorization", Authorization), ("api_key", ApiKey), ("secret", Secret), ("password", Password),
            ("client_secret", ClientSecret), ("app_token", AppToken),
        ];
        return secrets.Concat((Settings ?? []).Select(setting => (Name: setting.Key, Value: (string?)setting.Value)))
            .Where(setting => !string.IsNullOrWhiteSpace(setting.Value))
            .ToDictionary(setting => setting.Name, setting => setting.Value!.Trim(), StringComparer.Ordinal);
    }

    /// <summary>Returns no values, so that the secrets cannot leak into logs.</summary>
    public override string ToString() => nameof(NotificationChannelRequest);

    private static bool IsValidName(string name, int maxLength) =>
        name.Length > 0 && name.Length <= maxLength && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');
}
