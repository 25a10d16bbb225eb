using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Tests.Terminal;

public sealed class CommandTextTests
{
    [Fact]
    public void ToCommandSummary_ScriptWithInputs_ShowsTheCommandWithItsValues() =>
        Client.ApiValue.Parse("""{"command":"cavra_input_size='20'\necho \"pool_size = ${cavra_input_size}\" > app.conf"}""")
            ["command"].ToCommandSummary().ShouldBe("echo \"pool_size = 20\" > app.conf");
}
