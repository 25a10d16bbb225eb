using Cavra.Actors.Hosts.Guards;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Hosts.Guards;

/// <summary>Warns in a preview about a home directory that the plan did not recognize, because of a link or an unusual name.</summary>
internal static class HomeWarning
{
    /// <summary>Returns a line, or an empty string.</summary>
    internal static string Format(PlannedStep step, HostReport report, List<(string Path, HostFile Before, HostFile After)> files)
    {
        var home = report.GetValue("home");
        var changesHome = files.Exists(file => file.Path == home && (file.Before.Mode, file.Before.User.Id) != (file.After.Mode, file.After.User.Id));
        if (!changesHome || step.Guard is not null || LockoutWarning.AppliesTo(step))
            return "";
        return "Warning: this changes the home directory of Cavra's login without a lockout guard. To get one, use --guard --rollback auto.\n";
    }
}
