using System.Runtime.CompilerServices;
using Markdig.Helpers;
using Markdig.Parsers;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>
/// Limits the work for one Markdown document. At each unclosed link or emphasis, Markdig can search the whole paragraph, so its time grows with
/// the square of a paragraph's length. This parser matches nothing, and only adds up that worst case.
/// </summary>
internal sealed class InlineWorkLimiter : InlineParser
{
    // Enough for one table of 100 KiB with 10,000 of these characters.
    private const long MaxWork = 500_000_000;

    public InlineWorkLimiter() => OpeningCharacters = ['[', ']', '*', '_', '<', '`'];

    /// <exception cref="ArgumentException">The limit is exceeded. Markdig throws the same type for its nesting limit.</exception>
    public override bool Match(InlineProcessor processor, ref StringSlice slice)
    {
        if (processor.Document.GetData(this) is not StrongBox<long> work)
            processor.Document.SetData(this, work = new());
        work.Value += slice.Length;
        if (work.Value > MaxWork)
            throw new ArgumentException("The Markdown has too many unclosed elements.", nameof(slice));
        return false;
    }
}
