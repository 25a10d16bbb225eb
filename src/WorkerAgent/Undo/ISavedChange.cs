namespace Cavra.Actors.WorkerAgent.Undo;

/// <summary>The record of one change to one object, with all that another worker needs to undo it. The server stores it encrypted.</summary>
internal interface ISavedChange
{
    /// <summary>Identifies the object among all that the step changes. It is part of the ID of a conflict.</summary>
    string Path { get; }

    /// <summary>Returns the record for the server. A worker of a later release may read it.</summary>
    byte[] Serialize();
}
