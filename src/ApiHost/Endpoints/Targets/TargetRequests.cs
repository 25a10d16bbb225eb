using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.ApiHost.Endpoints.Targets;

/// <summary>The filters of a list of targets. A kind with more filters derives from it.</summary>
internal record TargetQuery<T> : PageQuery
    where T : IInventoryTarget
{
    [Description("Filter by environment")]
    public TargetEnvironment? Environment { get; init; }

    public virtual IEnumerable<T> Filter(IEnumerable<T> targets) => targets.Where(target => Environment is null || target.Environment == Environment);
}

internal abstract record TargetCheckRequest : IApiRequest, IValidatableObject
{
    public const string Example = """{"ticket_id":"OPS-12"}""";

    [Name(RunFields.MaxIdLength), Description("The ticket to record the run under (default: a name for the check, such as DB-CHECK)")]
    public string? TicketId { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var errors = new FieldErrors();
        RunFields.CheckTicket(TicketId, errors);
        return errors;
    }
}

// The .NET client has a class for each of these names.
internal sealed record CloudCheck : TargetCheckRequest;

internal sealed record DatabaseCheck : TargetCheckRequest;

internal sealed record KubernetesClusterCheck : TargetCheckRequest;
