using Cavra.Actors.Cli;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Copying;

/// <summary>Runs <c>cavra do</c> in process, with bytes piped to it and its standard output redirected.</summary>
internal sealed class PipingCli(RunningInstallation installation)
{
    internal string Ticket { get; } = $"PIPE-{Guid.NewGuid():N}";

    /// <summary>Runs when the command waits for its approval. It gets the run's ID, and must approve or cancel the run.</summary>
    internal required Func<long, Task> Decide { get; set; }

    internal async Task<Result> RunAsync(byte[] input, params string[] arguments)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        using var output = new MemoryStream();
        var context = new CliContext
        {
            Out = TextWriter.Synchronized(text),
            Error = TextWriter.Synchronized(text),
            In = TextReader.Null,
            HasPipedInput = () => true,
            OpenInput = () => new MemoryStream(input),
            OpenOutput = () => output,
            CurrentDirectory = installation.Data.Root,
            GetVariable = name => name switch { "CAVRA_DATA" => installation.Data.Root, "CAVRA_TICKET" => Ticket, _ => null },
        };
        var running = CliApplication.RunAsync(["do", .. arguments], context);
        long? run = null;
        await new Poller(TimeSpan.FromMinutes(3), TimeSpan.FromMilliseconds(200))
            .UntilAsync(async () => running.IsCompleted || (run = await FindWaitingRunAsync()) is not null);
        if (run is { } waiting)
            await Decide(waiting);
        var code = await running.WaitAsync(TimeSpan.FromMinutes(3));
        TestContext.Current.TestOutputHelper!.WriteLine($"$ cavra do {string.Join(' ', arguments)}\n{text}");
        return new(code, text.ToString(), output.ToArray(), run);
    }

    /// <summary>Returns the body of a response, whatever its status.</summary>
    internal async Task<string> ReadAsync(string identity, string path)
    {
        using var client = installation.CreateClient(identity);
        using var response = await client.GetAsync(new Uri($"/api/v1/{path}", UriKind.Relative));
        return await response.Content.ReadAsStringAsync();
    }

    private async Task<long?> FindWaitingRunAsync()
    {
        var page = System.Text.Json.Nodes.JsonNode.Parse(await ReadAsync("approver", "approvals"));
        return (long?)page!["items"]!.AsArray().FirstOrDefault(item => (string?)item!["ticket_id"] == Ticket)?["session_id"];
    }

    /// <param name="Text">Standard error, and any output that arrived as text.</param>
    /// <param name="Run">The run, if it needed approval.</param>
    internal sealed record Result(int Code, string Text, byte[] Output, long? Run);
}
