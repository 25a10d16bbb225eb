using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Domain.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Accounts;

internal sealed record AccountRequest : IApiRequest, IValidatableObject
{
    [Required, Description("The account type: 'account' for a script or service, or 'agent' for an AI agent")]
    public AccountKind Kind { get; init; }

    [Name(ServiceAccountRules.MaxOwnerLength)]
    [Description("The person responsible for the account (default: the caller). This person cannot approve the account's runs")]
    public string? Owner { get; init; }

    [Name(ServiceAccountRules.MaxOwnerLength), Description("The team to contact about this account")]
    public string? Team { get; init; }

    [Masked(ServiceAccountRules.MaxTextLength), Description("The purpose of the account")]
    public string? Description { get; init; }

    [NameList(10, ServiceAccountRules.MaxOwnerLength), Description("Roles: viewer, operator or both (default: operator)")]
    public ImmutableArray<string> Roles { get; init; } = [Application.Accounts.Roles.Operator];

    [NameList(ServiceAccountRules.MaxRunbooks, ServiceAccountRules.MaxRunbookPatternLength)]
    [Description("Allowed runbook IDs or patterns such as rb-disk-* (default: all runbooks)")]
    public ImmutableArray<string> Runbooks { get; init; } = [];

    [MaxLength(10), Description("Allowed environments (default: all)")]
    public ImmutableArray<TargetEnvironment> Environments { get; init; } = [];

    [Description("When the account expires (default: never)")]
    public DateTimeOffset? ExpiresAt { get; init; }

    [Range(1, ServiceAccountRules.MaxStarts), Description("Maximum number of runs per 24 hours (default: 50 for an AI agent, otherwise unlimited)")]
    public int? StartsPerDay { get; init; }

    [Range(1, ServiceAccountRules.MaxStarts), Description("Maximum number of runs per host per 24 hours")]
    public int? StartsPerHostPerDay { get; init; }

    [Range(1, ServiceAccountRules.MaxStarts)]
    [Description("Maximum number of proven reads per 24 hours (default: unchanged, or 20 times starts_per_day for a new account)")]
    public int? ReadsPerDay { get; init; }

    [Description("Allow only runs that are proven to change nothing (default: unchanged, or false for a new account)")]
    public bool? ReadOnly { get; init; }

    [ExpectedVersion]
    public long? Version { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var context = validationContext.GetHttpContext();
        var account = ToAccount(NamedResourceHelper.GetResourceName(context), ApiCaller.From(context).Actor);
        var now = validationContext.GetRequiredService<WallClock>().Time.GetUtcNow();
        var errors = new FieldErrors();
        foreach (var (field, message) in ServiceAccountRules.GetValidationErrors(account, now)) errors.Fail(field, message);
        return errors;
    }

    public ServiceAccount ToAccount(string name, Actor caller) => new()
    {
        Name = name,
        Kind = Kind,
        Owner = Owner ?? caller.Person,
        Team = Team,
        Description = Description,
        Roles = [.. Roles.Distinct(StringComparer.Ordinal)],
        Runbooks = [.. Runbooks.Select(id => RunbookIds.Normalize(id)).Distinct(StringComparer.Ordinal)],
        Environments = [.. Environments.Distinct().Order()],
        ExpiresAt = ExpiresAt,
        StartsPerDay = StartsPerDay ?? (Kind == AccountKind.Agent ? ServiceAccount.DefaultAiAgentStartsPerDay : null),
        StartsPerHostPerDay = StartsPerHostPerDay,
        ReadsPerDay = ReadsPerDay,
    };
}

internal sealed record AccountReason : IApiRequest
{
    [Required, Masked(ServiceAccountRules.MaxTextLength), Description("The reason")]
    public string Reason { get; init; } = "";
}

internal record TokenRequest : IApiRequest, IValidatableObject
{
    [Description("When the token expires, at most 366 days from now (default: in 90 days)")]
    public DateTimeOffset? ExpiresAt { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var now = validationContext.GetRequiredService<WallClock>().Time.GetUtcNow();
        if (ExpiresAt <= now || ExpiresAt > now + ServiceAccountRules.MaxTokenLifetime)
            yield return new($"must be in the future, and at most {ServiceAccountRules.MaxTokenLifetime.TotalDays} days from now", ["expires_at"]);
    }

    public DateTimeOffset GetExpiry(WallClock clock) => ExpiresAt ?? clock.Time.GetUtcNow() + ServiceAccountRules.DefaultTokenLifetime;
}

internal sealed record TokenRotation : TokenRequest
{
    [Range(0, 7 * 24 * 60), Description("How long the old token remains valid, in minutes (default: 60)")]
    public int OverlapMinutes { get; init; } = 60;
}

internal sealed record AgentTokenRequest : IApiRequest
{
    [Required, Name(64), Description("The name that records give the agent")]
    public string Agent { get; init; } = "";
}

internal sealed record AccountCallQuery : PageQuery
{
    [Description("Filter by account name")]
    public string? Account { get; init; }

    [AllowedValues("ok", "refused"), Description("Filter by outcome: 'ok' (succeeded) or 'refused' (any other outcome)")]
    public string? Outcome { get; init; }
}
