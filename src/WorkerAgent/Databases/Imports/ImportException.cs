namespace Cavra.Actors.WorkerAgent.Databases.Imports;

/// <summary>Thrown when the file of an import cannot be read. The message contains none of its values.</summary>
internal sealed class ImportException(string message) : Exception(message);
