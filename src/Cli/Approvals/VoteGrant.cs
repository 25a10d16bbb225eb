using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Approvals;

/// <summary>The grant that an answer to the question of <c>cavra approve</c> would give.</summary>
/// <param name="Label">A few words for the question itself.</param>
/// <param name="Description">Who may then run what, and where.</param>
internal sealed record VoteGrant(string Label, string Description)
{
    /// <summary>Returns null if the vote would approve only the request's commands.</summary>
    internal static VoteGrant? Create(ApprovalItem request, int? seconds, bool isExtended)
    {
        var scope = isExtended ? request.GrantExtension : request.GrantScope;
        if (!scope.Exists || seconds is null) return null;
        if (scope.Extends.Length > 0) return new("later runs on these hosts", scope.Summary);
        var period = Grants.GrantedRuns.FormatPeriod(seconds.Value);
        return new($"{period} of {DescribeKind(scope)}", $"{period} of {scope.Summary}");
    }

    private static string DescribeKind(GrantScope scope) => scope switch
    {
        { Runs.Exists: true } => "future runs",
        { Ticket.Command.Length: > 0 } => "repetitions",
        _ => "reads",
    };
}
