using System.Runtime.InteropServices;

namespace Cavra.Actors.Redaction.Settings;

/// <summary>The part of a line around an anchor, with one character per byte.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly ref struct ScannedLine
{
    internal required ReadOnlySpan<char> Text { get; init; }

    /// <summary>The stream position of the first character.</summary>
    internal required long Position { get; init; }

    /// <summary>The index after the anchor, or 0 for a line that is inspected because a section continues.</summary>
    internal required int AnchorEnd { get; init; }

    /// <summary>Whether the rest of the line is still to come. Such a line is inspected again, so it must not change a scanner's state.</summary>
    internal required bool IsPartial { get; init; }
}

/// <summary>A value in a line. The default stands for none.</summary>
/// <param name="Terminator">The character that ends the value if it continues beyond the inspected text.</param>
/// <param name="IsSecret">False if the value is harmless as far as it has been read.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct LineValue(int Start, int End, char Terminator = '\n', bool IsSecret = true)
{
    internal bool Exists => End > Start;
}
