namespace Cavra.Actors.Contracts.Architecture;

/// <summary>Tests the message assertions that all test projects share.</summary>
public sealed class MessageAssertionsTests
{
    private const string Message = "Host web-12 is unknown in prod.\nDid you mean db-1?";

    [Theory]
    [InlineData("web-12 ... prod")]
    [InlineData("host web-12")]
    [InlineData("db-1?")]
    public void ShouldMention_PartsInOrder_Passes(string pattern) => Message.ShouldMention(pattern);

    [Theory]
    [InlineData("prod ... web-12")]
    [InlineData("web-1")]
    [InlineData("known")]
    [InlineData("web-12 ... db-1")]
    [InlineData("web.12")]
    [InlineData("")]
    [InlineData(null)]
    public void ShouldMention_OtherValueOrderOrLine_Fails(string? pattern) =>
        Should.Throw<ShouldAssertException>(() => Message.ShouldMention(pattern));

    [Fact]
    public void ShouldMention_NoMessage_Fails() => Should.Throw<ShouldAssertException>(() => ((string?)null).ShouldMention("prod"));

    [Fact]
    public void ListAssertions_MissingExtraOrSwappedMessage_Fail()
    {
        string[] messages = ["step 1 failed", "step 2 failed"];

        messages.ShouldMentionEach("step 1", "step 2");
        messages.ShouldContainMention("step 2");
        Should.Throw<ShouldAssertException>(() => messages.ShouldMentionEach("step 1"));
        Should.Throw<ShouldAssertException>(() => messages.ShouldMentionEach("step 1", "step 2", "step 3"));
        Should.Throw<ShouldAssertException>(() => messages.ShouldMentionEach("step 2", "step 1"));
        Should.Throw<ShouldAssertException>(() => messages.ShouldContainMention("step 3"));
    }
}
