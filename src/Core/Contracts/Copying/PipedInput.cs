using System.Text.Unicode;

namespace Cavra.Actors.Sessions;

/// <summary>The standard input of a typed command, which the requester has uploaded. The step gets it as one of its files.</summary>
/// <param name="Id">The ID of the upload.</param>
/// <param name="Sha256">The SHA-256 hash of the content, in lowercase hex.</param>
[GenerateSerializer, Alias("cavra.piped-input"), Immutable]
public sealed record PipedInput(string Id, long Size, string Sha256)
{
    /// <summary>Where the step finds the content. The ID is not part of it, so that a repeated command has the same text.</summary>
    public const string Path = InputFile.Folder + "/stdin";

    /// <summary>The start of the file's <see cref="InputFile.Input"/>, which the ID follows. No declared input can have such a name.</summary>
    public const string InputPrefix = "stdin-";

    /// <summary>The size of the largest input that a command gets as a file in memory. It reads a larger one from a pipe.</summary>
    public const int MaxMemoryBytes = 4 * 1024 * 1024;

    /// <summary>The size of the largest input that is checked and shown as text.</summary>
    public const int MaxTextBytes = 256 * 1024;

    /// <summary>The content, if it is short text. Only planning reads it, and no plan or event has it.</summary>
    [Id(0)] public string? Text { get; init; }

    /// <summary>Returns the input among a step's files, or null.</summary>
    public static PipedInput? Find(ImmutableArray<InputFile> files) =>
        !files.IsDefault && files.FirstOrDefault(file => file.IsPiped) is { } piped
            ? new(piped.Input[InputPrefix.Length..], piped.Size, piped.Sha256)
            : null;

    /// <summary>Returns the files that a command needs. A rollback must work although the upload has expired.</summary>
    public static ImmutableArray<InputFile> SelectFiles(PlannedStep step, bool isRollback) =>
        step.Files.IsDefault ? [] : step.Files.RemoveAll(file => isRollback && file.IsPiped);

    /// <summary>Returns null if the content is too large to show, or is not text.</summary>
    public static string? DecodeText(ReadOnlySpan<byte> content) =>
        content.Length > MaxTextBytes || content.Contains((byte)0) || !Utf8.IsValid(content) ? null : Encoding.UTF8.GetString(content);

    public InputFile ToFile() => new(InputPrefix + Id, "standard input", Size, Sha256);

    public override string ToString() => Sha256;
}
