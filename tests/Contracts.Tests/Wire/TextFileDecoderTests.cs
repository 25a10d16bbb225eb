namespace Cavra.Actors.Wire;

public sealed class TextFileDecoderTests
{
    private const string Text = "name: K\u00F6ln \U0001F600\r\nnote: \uFFFD\r\n";

    [Theory]
    [InlineData("utf-8", false)]
    [InlineData("utf-8", true)]
    [InlineData("utf-16", true)]
    [InlineData("utf-16BE", true)]
    public void Decode_FormsOfWindows_ReturnsTheSameText(string name, bool hasMark)
    {
        var bytes = Encoding.GetEncoding(name).GetBytes(hasMark ? "\uFEFF" + Text : Text);

        TextFileDecoder.Decode(bytes).ShouldBe(Text);
    }

    [Theory]
    [InlineData("610D0A4BF66C6E", "f:2:2: the file is not UTF-8 (byte F6)")]
    [InlineData("EFBBBFC3A9E961", "f:1:2: the file is not UTF-8 (byte E9)")]
    [InlineData("61C3", "f:1:2: the file is not UTF-8 (byte C3)")]
    [InlineData("61006200", "f:1:2: the file is not UTF-8 (byte 00)")]
    public void Decode_OtherEncoding_NamesThePosition(string hex, string expected) =>
        Should.Throw<TextFileException>(() => TextFileDecoder.Decode(Convert.FromHexString(hex))).Describe("f").ShouldStartWith(expected);
}
