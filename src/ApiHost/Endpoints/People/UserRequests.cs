using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.UserAccounts.Data;
using Cavra.Actors.UserAccounts.Management;

namespace Cavra.Actors.ApiHost.Endpoints.People;

internal record UserReason : IApiRequest
{
    [Masked(UserFieldRules.MaxReasonLength), Description("The reason, for the audit log")]
    public string? Reason { get; init; }

    /// <summary>Adds the request's fields to a change.</summary>
    public virtual UserChange ApplyTo(UserChange change) => change with { Reason = Reason };
}

internal abstract record UserProfileRequest : UserReason
{
    [MaxLength(UserAccount.MaxNameLength), Description("The person's full name, or an empty string for none")]
    public string? DisplayName { get; init; }

    public override UserChange ApplyTo(UserChange change) => base.ApplyTo(change) with { DisplayName = DisplayName?.Trim() };
}

internal sealed record NewUser : UserProfileRequest, IValidatableObject
{
    [Required, Name(UserAccount.MaxNameLength), Description("The name or email address to sign in with")]
    public string Name { get; init; } = "";

    [NameList(UserFieldRules.MaxRoles, UserFieldRules.MaxGroupLength), Description("The roles (default: operator)")]
    public ImmutableArray<string> Roles { get; init; } = [];

    [NameList(UserChangePlanner.MaxGroups, UserFieldRules.MaxGroupLength), Description("The groups")]
    public ImmutableArray<string> Groups { get; init; } = [];

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var errors = new FieldErrors();
        UserFieldRules.CheckName(Name, errors);
        UserFieldRules.CheckDisplayName(DisplayName, errors);
        UserFieldRules.CheckRoles("roles", Roles, errors);
        UserFieldRules.CheckGroups("groups", Groups, errors);
        return errors;
    }

    public override UserChange ApplyTo(UserChange change)
    {
        var roles = Roles.IsEmpty ? [Application.Accounts.Roles.Operator] : Roles;
        return base.ApplyTo(change) with { Name = Name.ToLowerInvariant(), Added = [.. roles, .. Groups] };
    }
}

internal sealed record UserEdit : UserProfileRequest, IValidatableObject
{
    [Description("Whether the user and the only other approver can each give one of two approvals for their own requests")]
    public bool? TeamOfTwo { get; init; }

    [NameList(UserFieldRules.MaxRoles, UserFieldRules.MaxGroupLength), Description("The roles to add")]
    public ImmutableArray<string> AddRoles { get; init; } = [];

    [NameList(UserChangePlanner.MaxGroups, UserFieldRules.MaxGroupLength), Description("The groups to join")]
    public ImmutableArray<string> AddGroups { get; init; } = [];

    [NameList(UserFieldRules.MaxRoles, UserFieldRules.MaxGroupLength), Description("The roles to remove")]
    public ImmutableArray<string> RemoveRoles { get; init; } = [];

    [NameList(UserChangePlanner.MaxGroups, UserFieldRules.MaxGroupLength), Description("The groups to leave")]
    public ImmutableArray<string> RemoveGroups { get; init; } = [];

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var errors = new FieldErrors();
        UserFieldRules.CheckDisplayName(DisplayName, errors);
        UserFieldRules.CheckRoles("add_roles", AddRoles, errors);
        UserFieldRules.CheckGroups("add_groups", AddGroups, errors);
        UserFieldRules.CheckRoles("remove_roles", RemoveRoles, errors);
        UserFieldRules.CheckGroups("remove_groups", RemoveGroups, errors);
        foreach (var both in AddRoles.Concat(AddGroups).Intersect(RemoveRoles.Concat(RemoveGroups), StringComparer.Ordinal))
            errors.Fail(Roles.All.Contains(both) ? "remove_roles" : "remove_groups", $"contains {both}, which is also added");
        return errors;
    }

    public override UserChange ApplyTo(UserChange change) =>
        base.ApplyTo(change) with { TeamOfTwo = TeamOfTwo, Added = [.. AddRoles, .. AddGroups], Removed = [.. RemoveRoles, .. RemoveGroups] };
}

internal sealed record UserLink : UserReason, IValidatableObject
{
    [Name(255), Description("The person's sub claim at the identity provider")]
    public string? ProviderSubject { get; init; }

    [Description("Whether the person has no identity at the provider")]
    public bool None { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (ProviderSubject is null && !None) yield return new("is required unless 'none' is true", ["provider_subject"]);
        if (ProviderSubject is not null && None) yield return new("cannot be combined with 'provider_subject'", ["none"]);
    }

    public override UserChange ApplyTo(UserChange change) => base.ApplyTo(change) with { ProviderSubject = ProviderSubject };
}

internal sealed record UserRecoveryRequest : IApiRequest, IValidatableObject
{
    [Required, Name(UserAccount.MaxNameLength), Description("The name or email address to sign in with")]
    public string Name { get; init; } = "";

    [Required, Masked(UserFieldRules.MaxReasonLength), Description("The reason, for the audit log")]
    public string Reason { get; init; } = "";

    [Description("Whether to add the admin role, and to create the user if necessary")]
    public bool Admin { get; init; }

    [Description("Whether a user who can sign in keeps their password and passkeys. The link then only opens the console")]
    public bool KeepSignIn { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var errors = new FieldErrors();
        UserFieldRules.CheckName(Name, errors);
        return errors;
    }

    public UserRecovery ToRecovery() => new(Name.ToLowerInvariant(), Reason, Admin, KeepSignIn);
}
