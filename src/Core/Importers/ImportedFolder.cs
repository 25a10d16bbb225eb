namespace Cavra.Actors.Importers;

/// <summary>What is made of a file that holds many jobs.</summary>
/// <param name="Files">Runbooks, and what belongs to them.</param>
/// <param name="Missing">The parts that they do not have, in the order of the file.</param>
/// <param name="Next">Commands that a person runs in the folder before the runbooks can be stored.</param>
internal sealed record ImportedFolder(IReadOnlyList<ImportedFile> Files, IReadOnlyList<MissingPart> Missing, IReadOnlyList<string> Next);

/// <summary>A file to write.</summary>
internal sealed record ImportedFile(string Name, string Text);
