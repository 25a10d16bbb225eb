using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Installation.Tests.Files;

public sealed class WindowsScriptReaderTests
{
    [Theory]
    [InlineData("#!/bin/sh\r\necho \u00e9\r\n", "#!/bin/sh\necho \u00e9\n")]
    [InlineData("#!/bin/sh\npayload\r\n", "#!/bin/sh\npayload\r\n")]
    [InlineData("text\r\n", null)]
    [InlineData("", null)]
    public void ReadScript_ConvertsOnlyScriptsWithWindowsLineEndings(string content, string? expected)
    {
        var file = new FileInfo(Path.GetTempFileName());
        File.WriteAllText(file.FullName, content);

        var script = WindowsScriptReader.ReadScript(file);

        file.Delete();
        (script is null ? null : Encoding.UTF8.GetString(script)).ShouldBe(expected);
    }
}
