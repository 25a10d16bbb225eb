using Cavra.Actors.Notifications.Kinds;

namespace Cavra.Actors.Notifications.Tests.Kinds;

public sealed class JiraMarkupFormatterTests
{
    [Theory]
    [InlineData("{noformat}")]
    [InlineData("{nofor{noformat}mat} h1. not a heading")]
    [InlineData("{NoFormat:title=x}")]
    public void WrapInNoFormatBlock_TextContainsMarker_CannotCloseBlock(string text) =>
        JiraMarkupFormatter.WrapInNoFormatBlock(text).ToLowerInvariant().Split("{noformat").Length.ShouldBe(3, "one mark before the text and one behind it");
}
