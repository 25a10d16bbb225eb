using Cavra.Actors.Databases;

namespace Cavra.Actors.WorkerAgent.Databases.Engines;

/// <summary>Presents one result set as the engine's own client receives it.</summary>
internal interface IClientFormat
{
    IReadOnlyList<SqlResultColumn> Columns { get; }

    /// <summary>Returns a value of the current row that is not null.</summary>
    string FormatValue(int column);
}
