using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Hooks;
using Cavra.Actors.Hooks;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.ApiHost.Endpoints.Hooks;

internal record HookSecretRequest : IApiRequest
{
    [MaxLength(HookSecretProtector.MaxLength), MinLength(HookSecretProtector.MinLength, ErrorMessage = "must have at least {1} characters")]
    [Description("The provider's signing secret, for providers that sign requests (default: a generated secret)")]
    public string? Secret { get; init; }
}

internal sealed record HookRequest : HookSecretRequest
{
    public const string Example = """
        {"kind":"alertmanager","rules":[{"name":"disk","when":[{"pointer":"/labels/alertname","equals":"DiskFull"}],
        "ticket":"INC-{{/labels/alertname}}-{{/labels/instance}}","runbook":"rb-full-disk",
        "environment_profile":"dev-flex","inputs":{"folder":"{{/labels/mountpoint}}"},"on_resolved":"cancel"}]}
        """;

    [Required, Description("Rules that map alerts to runs. The first matching rule applies")]
    public ImmutableArray<HookRuleFields> Rules { get; init; } = [];

    [Required, Description("The provider that sends the alerts. This cannot be changed later")]
    public HookKind Kind { get; init; }

    [Range(1, 60), Description("Maximum number of runs started per minute (default: 10)")]
    public int StartsPerMinute { get; init; } = 10;

    [Range(1, 200), Description("Maximum number of runs that can be active at the same time (default: 20)")]
    public int LiveRuns { get; init; } = 20;

    [ExpectedVersion]
    public long? Version { get; init; }

    /// <summary>Leaves the fields that the server assigns empty.</summary>
    public Hook ToHook(string name) => new()
    {
        HookId = "",
        Name = name,
        Kind = Kind,
        Rules = [.. Rules.Select(rule => rule.ToRule())],
        StartsPerMinute = StartsPerMinute,
        LiveRuns = LiveRuns,
    };
}

internal sealed record HookRuleFields : IApiRequest
{
    public const int MaxTextLength = 1000;

    [Required, Name(Hook.MaxNameLength), Description("The rule name")]
    public string Name { get; init; } = "";

    [Description("Conditions that an alert must meet. All of them must match")]
    public ImmutableArray<HookConditionFields> When { get; init; } = [];

    [Required, MaxLength(MaxTextLength), Description("The ticket ID for the run")]
    public string Ticket { get; init; } = "";

    [MaxLength(MaxTextLength), Description("The runbook ID (default: the runbook that matches the ticket)")]
    public string? Runbook { get; init; }

    [MaxLength(MaxTextLength), Description("The environment profile")]
    public string? EnvironmentProfile { get; init; }

    [Description("Runbook input values, keyed by name. Strings can include fields from the alert")]
    public Dictionary<string, JsonElement> Inputs { get; init; } = [];

    [Description("What happens to the run when the alert resolves")]
    public OnResolved OnResolved { get; init; } = OnResolved.Note;

    public HookRule ToRule() => new()
    {
        Name = Name,
        When = [.. When.Select(condition => condition.ToCondition())],
        Ticket = Ticket,
        Runbook = RunbookIds.Normalize(Runbook),
        EnvironmentProfile = EnvironmentProfile,
        Inputs = Inputs.ToImmutableSortedDictionary(StringComparer.Ordinal),
        OnResolved = OnResolved,
    };
}

internal sealed record HookConditionFields : IApiRequest
{
    [Required, MaxLength(HookRuleFields.MaxTextLength), Description("The alert field to test, as a JSON pointer")]
    public string Pointer { get; init; } = "";

    [JsonPropertyName("equals"), MaxLength(HookRuleFields.MaxTextLength), Description("The field must equal this value")]
    public string? EqualTo { get; init; }

    [NameList(100, HookRuleFields.MaxTextLength), Description("The field must equal one of these values")]
    public string[]? OneOf { get; init; }

    [MaxLength(HookRuleFields.MaxTextLength), Description("The field must match this regular expression")]
    public string? Pattern { get; init; }

    [Description("Set to true if the field must exist, or false if it must not exist")]
    public bool? Exists { get; init; }

    public HookCondition ToCondition() => new(Pointer) { EqualTo = EqualTo, OneOf = OneOf?.ToImmutableArray(), Pattern = Pattern, Exists = Exists };
}
