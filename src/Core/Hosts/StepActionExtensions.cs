using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts;

/// <summary>Gives steps their typed actions.</summary>
internal static class StepActionExtensions
{
    extension(PlannedStep step)
    {
        internal StepAction Action => step switch
        {
            { Database: { } database } => new StepAction.Sql(database),
            { Copy: { IsOutput: false } copy } => new StepAction.Copy(copy),
            { Command.Edit: { } edit } => new StepAction.Edit(edit),
            _ => new StepAction.Run(step.Command),
        };
    }
}
