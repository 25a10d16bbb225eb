using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Investigations;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks.Notebooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations.Requests;

[SchemaName("InvestigationRequest")]
internal sealed record OpenInvestigationRequest : IApiRequest, IValidatableObject
{
    [Required, Name(RunFields.MaxIdLength), Description("The ticket ID")]
    public string TicketId { get; init; } = "";

    [Description("The environment profile (default: selected from the environment)")]
    public EnvironmentProfile? EnvironmentProfile { get; init; }

    [Description("The environment. Optional if only one is possible")]
    public TargetEnvironment? Environment { get; init; }

    [Masked(Investigation.MaxReasonLength), Description("A description of the problem")]
    public string? Reason { get; init; }

    [Name(Investigation.MaxPageNameLength), Masked(Investigation.MaxPageNameLength), Description("The name of the Markdown runbook")]
    public string? PageName { get; init; }

    [MaxLength(Investigation.MaxPageLength)]
    [Description("A Markdown runbook to follow during the investigation. Its commands never run automatically. Secrets that match a redaction "
        + "rule are masked")]
    public string? Page { get; init; }

    [Name(KubernetesCluster.MaxNameLength)]
    [Description("The Kubernetes cluster to use when a command specifies neither hosts nor a cluster. If you omit the environment profile, the "
        + "cluster's environment determines it")]
    public string? Cluster { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var errors = new FieldErrors();
        RunFields.CheckEnvironment(Environment, EnvironmentProfile, errors);
        return errors;
    }
}

internal sealed record InvestigationOutcome : IApiRequest
{
    [Required, Masked(Investigation.MaxReasonLength), Description("The outcome of the investigation")]
    public string Outcome { get; init; } = "";
}

internal sealed record InvestigationQuery : PageQuery
{
    [Description("Filter by ticket ID")]
    public string? TicketId { get; init; }

    [AllowedValues("open", "closed"), Description("Filter by state")]
    public string? State { get; init; }

    [Description("Also list the investigations of commands without a ticket")]
    public bool Implicit { get; init; }
}

internal sealed record TicketQuery : IApiRequest
{
    [Required, Description("The ticket ID")]
    public string TicketId { get; init; } = "";
}

internal sealed record TicketPageQuery : PageQuery
{
    [Required, Description("The ticket ID")]
    public string TicketId { get; init; } = "";
}

[SchemaName("NotebookChange")]
internal sealed record NotebookRequest : IApiRequest
{
    [MaxLength(NotebookProgress.MaxValues), Description("Placeholder values to save. Secret values are encrypted and never returned")]
    public ImmutableArray<PlaceholderFields> Values { get; init; } = [];

    [NameList(CommandFields.MaxHosts, CommandFields.MaxNameLength)]
    [Description("Names or selectors of the hosts that command blocks run on by default. Send an empty list to run them in a sandbox on a worker")]
    public string[]? Hosts { get; init; }

    [Name(CommandFields.MaxNameLength), Description("The ID of a block to mark as skipped")]
    public string? Skip { get; init; }

    [Description("Set to true to reset the shell variables and working directory that earlier blocks set")]
    public bool ResetShell { get; init; }

    public NotebookChange ToChange() => new()
    {
        Values = [.. Values.Select(placeholder => new NamedValue(placeholder.Name!, placeholder.Value))],
        Hosts = Hosts,
        Skip = Skip,
        ResetsShell = ResetShell,
    };
}

internal sealed record PlaceholderFields : IApiRequest, IValidatableObject
{
    [Required, Name(CommandFields.MaxNameLength), Description("The placeholder's name")]
    public string? Name { get; init; }

    [MaxLength(NotebookProgress.MaxValueLength), Description("The value to substitute. If the value is empty, the placeholder is not replaced")]
    public string Value { get; init; } = "";

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (Name is not null && !NotebookPlaceholders.IsValidName(Name))
            yield return new("must be a placeholder name that consists of letters, digits and underscores, such as pod_name or $NAMESPACE", ["name"]);
        if (Value.Any(char.IsControl)) yield return new("must be a single line without control characters", ["value"]);
    }
}
