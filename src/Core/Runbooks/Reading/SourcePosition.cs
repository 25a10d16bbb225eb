using System.Runtime.InteropServices;

namespace Cavra.Actors.Runbooks.Reading;

/// <summary>A 1-based line and column in the source text.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct SourcePosition(int Line, int Column)
{
    public static readonly SourcePosition Start = new(1, 1);
}
