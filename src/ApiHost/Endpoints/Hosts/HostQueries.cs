using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Endpoints.Targets;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Hosts;

internal sealed record HostListQuery : TargetQuery<InventoryHost>, IValidatableObject
{
    [Description("Label conditions that must all match, such as role=web, site=fra|ams")]
    public string? Label { get; init; }

    [Description("Filter by import source")]
    public string? Source { get; init; }

    [Description("Search host names and addresses for this text")]
    public string? Text { get; init; }

    [Description("Set to true to list only hosts that have been removed from the source they were imported from")]
    public bool Missing { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (ParseLabels() is null) yield return new("must be a list of label conditions such as role=web, site=fra|ams", ["label"]);
    }

    public override IEnumerable<InventoryHost> Filter(IEnumerable<InventoryHost> targets)
    {
        var labels = ParseLabels() ?? [];
        return base.Filter(targets)
            .Where(host => Source is null || host.Source == Source)
            .Where(host => !Missing || host.MissingSince is not null)
            .Where(host => labels.All(label => label.MatchesHost(host)))
            .Where(host => HasText(host.Name) || HasText(host.Address) || HasText(host.Labels.GetValueOrDefault(LabelSelectorTerm.AliasKey, "")));
    }

    private ImmutableArray<LabelSelectorTerm>? ParseLabels() => Label is null ? [] : LabelSelectorTerm.ParseAll(Label);

    private bool HasText(string value) => Text is null || value.Contains(Text, StringComparison.OrdinalIgnoreCase);
}

internal sealed record HostSelectionQuery : IApiRequest
{
    [Required(AllowEmptyStrings = true), Description("A host selector in runbook syntax. Examples: web-1, web-2; role=web, site=fra; web-*; all")]
    public string Selector { get; init; } = "";

    [Required, Description("Filter by environment")]
    public TargetEnvironment Environment { get; init; }
}

internal sealed record HostHistoryQuery : PageQuery
{
    [Description("Set to true to list only steps that failed on the host")]
    public bool Failed { get; init; }
}

internal sealed record HostResultQuery : IApiRequest
{
    [NameList(100, 256), Description("A host name. Repeat this parameter for up to 100 hosts")]
    public ImmutableArray<string> Host { get; init; } = [];
}
