using Cavra.Actors.Identity;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.Silo.Subjects;

/// <summary>The users of a development installation. API hosts issue tokens for them, and silos count them in quorums.</summary>
public static class DevelopmentUsers
{
    /// <summary>The tenant of most development users, and the admin tenant of a development installation.</summary>
    public const string Tenant = "demo";

    /// <summary>Each user's name, tenant, and roles and groups.</summary>
    public static readonly ImmutableArray<(string Name, string Tenant, ImmutableArray<string> Roles)> All =
    [
        ("all_roles", Tenant, ["viewer", "operator", "approver", "admin", "auditor", "sre", "dba"]),
        ("viewer", Tenant, ["viewer"]),
        ("operator", Tenant, ["operator"]),
        ("operator2", Tenant, ["operator"]),
        ("approver", Tenant, ["approver", "sre"]),
        ("approver2", Tenant, ["approver", "sre", "dba"]),
        ("operator_approver", Tenant, ["operator", "approver", "sre"]),
        ("admin", Tenant, ["admin"]),
        ("admin2", Tenant, ["admin"]),
        ("auditor", Tenant, ["auditor"]),
        ("other_tenant", "other", ["operator", "approver"]),
    ];

    /// <summary>The development users as entries for the subject directory.</summary>
    internal static DevelopmentSubjects Subjects => new([.. All.Select(user => (new TenantId(user.Tenant), new Subject(user.Name, user.Roles)))]);
}
