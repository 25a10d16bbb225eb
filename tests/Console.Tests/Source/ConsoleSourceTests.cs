using Cavra.Actors.ConsoleTests.Browser;

namespace Cavra.Actors.ConsoleTests.Source;

/// <summary>Verifies that the console's source code matches the API and that its bundle stays within the size limit.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class ConsoleSourceTests(ConsoleFixture fixture)
{
    private const long MaxFirstPaintBytes = 250 * 1024;

    [Fact]
    public async Task NpmCheck_AgainstCommittedOpenApiDocument_Passes() => await ConsoleToolRunner.RunAsync("npm", "run", "check");

    [Fact]
    public async Task FirstPaint_CompressedAssets_TotalAtMost250KiB()
    {
        using var http = new HttpClient { BaseAddress = fixture.Address };
        http.DefaultRequestHeaders.AcceptEncoding.ParseAdd("gzip");
        var page = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "..", "..", "ApiHost", "release", "console", "index.html"));
        long total = 0;
        foreach (var asset in page.Split('"').Where(part => part.StartsWith("/assets/", StringComparison.Ordinal)))
        {
            var bytes = await http.GetByteArrayAsync(new Uri(asset, UriKind.Relative));
            total += bytes.Length;
        }

        total.ShouldBeInRange(1, MaxFirstPaintBytes);
    }
}
