namespace Cavra.Actors.Application.Accounts;

/// <summary>The API roles. Any other value in a token's <c>roles</c> claim is treated as a group.</summary>
public static class Roles
{
    /// <summary>Reads runs and runbooks.</summary>
    public const string Viewer = "viewer";

    /// <summary>Starts and controls runs.</summary>
    public const string Operator = "operator";

    /// <summary>Approves and rejects steps.</summary>
    public const string Approver = "approver";

    /// <summary>Manages runbooks, hosts, credentials and policy.</summary>
    public const string Admin = "admin";

    /// <summary>Reads evidence and the audit log.</summary>
    public const string Auditor = "auditor";

    /// <summary>All roles. Each of them grants read access.</summary>
    public static readonly ImmutableArray<string> All = [Viewer, Operator, Approver, Admin, Auditor];
}
