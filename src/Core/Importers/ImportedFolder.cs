namespace Cavra.Actors.Importers;

/// <summary>The result of importing a file that contains several jobs.</summary>
/// <param name="Files">The runbooks and their supporting files.</param>
/// <param name="MissingParts">The parts that were not imported, in source order.</param>
/// <param name="NextCommands">The commands that the user must run in the folder before the runbooks can be saved.</param>
internal sealed record ImportedFolder(IReadOnlyList<ImportedFile> Files, IReadOnlyList<MissingPart> MissingParts, IReadOnlyList<string> NextCommands);

/// <summary>A generated file to write to the output folder.</summary>
internal sealed record ImportedFile(string Name, string Text);
