using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.SampleData;

/// <summary>The users in the sample history. None of them can sign in.</summary>
internal static class SampleUsers
{
    /// <summary>The tenant of the development identities.</summary>
    public static readonly TenantId Tenant = new("demo");

    /// <summary>All sample users. Each can start runs and approve the runs of the others.</summary>
    public static readonly ImmutableArray<Actor> All =
    [
        .. new[] { "amara", "bjorn", "chiara", "dmitri", "elif", "farid", "greta", "hugo", "ines", "jonas" }
            .Select((name, n) => new Actor
            {
                Subject = name,
                Tenant = Tenant,
                Roles = ["operator", "approver", "sre", n % 3 == 0 ? "dba" : "payments"],
            }),
    ];

    /// <summary>The service account of the sample AI agent.</summary>
    public static readonly Actor AiAgent = new()
    {
        Subject = "account:demo-triage",
        Tenant = Tenant,
        Roles = ["operator"],
        Owner = "amara",
        Source = SessionSource.Agent,
    };
}
