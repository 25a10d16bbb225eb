using System.CommandLine;
using Cavra.Actors.Cli.Accounts;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Grants;

namespace Cavra.Actors.Cli.Approvals;

/// <summary>The options with which <c>cavra approve</c> answers a request for a period of reads.</summary>
internal sealed class GrantOptions
{
    private readonly Option<bool> _onlyCommand = new("--only-command") { Description = "Approve only this command, not a period of reads" };

    private readonly Option<TimeSpan?> _period =
        LifetimeOptionHelper.CreateDurationOption("--for", "Period of reads to grant, if the request asks for one (default: 1h, at most 4h)");

    internal void AddTo(Command command)
    {
        command.Add(_onlyCommand);
        command.Add(_period);
    }

    /// <summary>Returns the period to grant if a request asks for one, or null to approve only its command.</summary>
    internal int? ReadSeconds(ApiCommandContext call)
    {
        if (call.GetValue(_period) is not { } period) return call.GetValue(_onlyCommand) ? null : Grant.DefaultSeconds;
        if (call.GetValue(_onlyCommand)) throw new CliFailureException("use either --for or --only-command.", ExitCodes.Usage);
        if (period.TotalSeconds is < 1 or > Grant.MaxSeconds) throw new CliFailureException("--for must be from 1s to 4h.", ExitCodes.Usage);
        return (int)period.TotalSeconds;
    }
}
