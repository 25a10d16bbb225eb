using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.SampleData;

/// <summary>The people of the made-up history. None of them can sign in.</summary>
internal static class MadeUpPeople
{
    /// <summary>The tenant of the development identities.</summary>
    public static readonly TenantId Tenant = new("demo");

    /// <summary>All may ask, and may decide on what others asked for.</summary>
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

    /// <summary>The AI agent, with its service account.</summary>
    public static readonly Actor Agent = new()
    {
        Subject = "account:demo-triage",
        Tenant = Tenant,
        Roles = ["operator"],
        Owner = "amara",
        Source = SessionSource.Agent,
    };
}
