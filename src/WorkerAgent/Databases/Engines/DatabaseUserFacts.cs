namespace Cavra.Actors.WorkerAgent.Databases.Engines;

/// <param name="Tables">The number of tables that the user can read.</param>
/// <param name="Writes">The user's rights to write, or an empty text.</param>
internal sealed record DatabaseUserFacts(string Version, string Tables, string Writes, string[] Warnings);
