using Cavra.Actors.Cli.Terminal;
using FsCheck;
using FsCheck.Fluent;

namespace Cavra.Actors.Cli.Tests.Terminal;

public sealed class TerminalTextEscaperTests
{
    [Theory]
    [InlineData("plain text", "plain text")]
    [InlineData("größe ✓ 日本 😀", "größe ✓ 日本 😀")]
    [InlineData("\u001b[31mred\u001b[0m", "\\x1b[31mred\\x1b[0m")]
    [InlineData("\u001b]0;title\u0007", "\\x1b]0;title\\x07")]
    [InlineData("ok\rFAILED", "ok\\rFAILED")]
    [InlineData("a\u202eb\u2066c", "a\\u202eb\\u2066c")]
    [InlineData("zero\u200bwidth", "zero\\u200bwidth")]
    [InlineData("c1\u009b31m", "c1\\x9b31m")]
    [InlineData("one\ntwo\tthree", "one\\ntwo\\tthree")]
    [InlineData("\U000e0041tag", "\\U000e0041tag")]
    public void E05_EscapeLine_UntrustedText_EscapesUnsafeCharacters(string text, string expected) =>
        TerminalTextEscaper.EscapeLine(text).ShouldBe(expected);

    [Fact]
    public void E05_EscapeLine_LoneSurrogate_IsEscaped() => TerminalTextEscaper.EscapeLine("half \ud83d pair").ShouldBe("half \\ud83d pair");

    [Fact]
    public void E05_EscapeMultiline_KeepsOnlyNewlinesAndTabs() => TerminalTextEscaper.EscapeMultiline("a\n\tb\r\u001b[2J").ShouldBe("a\n\tb\\r\\x1b[2J");

    [Fact]
    public void E05_EscapeLine_AnyText_ReturnsNoControlCharacters() =>
        Prop.ForAll(ArbMap.Default.ArbFor<string?>(), text =>
                !TerminalTextEscaper.EscapeLine(text)
                    .Any(c => char.IsControl(c) || char.GetUnicodeCategory(c) == System.Globalization.UnicodeCategory.Format)
            )
            .QuickCheckThrowOnFailure();
}
