using System.CommandLine;
using Cavra.Actors.Cli.Accounts;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Grants;

namespace Cavra.Actors.Cli.Approvals;

/// <summary>The options with which <c>cavra approve</c> answers a request for a grant.</summary>
internal sealed class GrantOptions
{
    private readonly Option<bool> _onlyCommand = new("--only-command") { Description = "Approve only this command, not a period of reads" };

    private readonly Option<bool> _extend = new("--extend-grant")
    {
        Description = "Also approve what the request offers: a standing approval on these hosts, reads by AI agents, or repetitions of this command",
    };

    private readonly Option<TimeSpan?> _period =
        LifetimeOptionHelper.CreateDurationOption("--for", "Period to grant: up to 4h of reads (the question at a terminal offers 1h), or less time for future runs than requested");

    internal void AddTo(Command command)
    {
        command.Add(_onlyCommand);
        command.Add(_period);
        command.Add(_extend);
    }

    internal bool IsExtended(ApiCommandContext call) => call.GetValue(_extend);

    internal void Validate(ApiCommandContext call)
    {
        if (IsExtended(call) && call.GetValue(_onlyCommand)) throw new CliFailureException("use either --extend-grant or --only-command.", ExitCodes.Usage);
        if (call.GetValue(_period) is not { } period) return;
        if (call.GetValue(_onlyCommand)) throw new CliFailureException("use either --for or --only-command.", ExitCodes.Usage);
        if (period.TotalSeconds is < 1 or > GrantedRuns.MaxSeconds) throw new CliFailureException("--for must be from 1s to 90d.", ExitCodes.Usage);
    }

    /// <summary>Returns the period for a vote without a question. It grants reads only with <c>--for</c>.</summary>
    internal int? ReadExplicitSeconds(ApiCommandContext call, Client.Models.ApprovalView request)
    {
        var grantsReads = IsExtended(call) ? request.GrantExtension.Kind == "reads" : request.GrantScope.Kind == "reads";
        if (!grantsReads || call.GetValue(_period) is not null) return ReadOfferedSeconds(call, request.GrantScope);
        return IsExtended(call)
            ? throw new CliFailureException("--extend-grant would grant a period of reads. Add that period, as in --for 1h.", ExitCodes.Usage)
            : null;
    }

    /// <summary>Returns the period that the question offers for a request, or null to approve only its commands.</summary>
    internal int? ReadOfferedSeconds(ApiCommandContext call, Client.Models.GrantScope scope)
    {
        var seconds = (int?)call.GetValue(_period)?.TotalSeconds;
        if (IsExtended(call)) return seconds ?? Grant.DefaultSeconds;
        if (!scope.Runs.Exists) return scope.Kind == "reads" && !call.GetValue(_onlyCommand) ? seconds ?? Grant.DefaultSeconds : null;
        if (call.GetValue(_onlyCommand))
            throw new CliFailureException("this request is only for future runs. Approve it without --only-command, or reject it.", ExitCodes.Usage);
        return seconds ?? (int)scope.Runs.Seconds;
    }
}
