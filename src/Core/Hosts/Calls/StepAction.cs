using Cavra.Actors.Databases;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Calls;

/// <summary>What a step does. Its stored command is a projection of this, for policy and digests.</summary>
internal abstract record StepAction
{
    private StepAction()
    {
    }

    /// <summary>Runs a program or script.</summary>
    public sealed record Run(StepCommand Command) : StepAction;

    /// <summary>Opens or patches a text file.</summary>
    public sealed record Edit(FileEditCommand File) : StepAction;

    /// <summary>Uploads or downloads a file.</summary>
    public sealed record Copy(FileCopy File) : StepAction;

    /// <summary>Sends SQL to a database of the inventory.</summary>
    public sealed record Sql(PlannedDatabase Database) : StepAction;
}
