using Cavra.Actors.ApiHost.Http.ConsolePages;
using Microsoft.AspNetCore.Http;

namespace Cavra.Actors.ApiHost.Tests.ConsolePages;

/// <summary>Tests how the documentation site's files are served.</summary>
public sealed class ManualMiddlewareTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("cavra-manual-").FullName;

    public ManualMiddlewareTests()
    {
        Directory.CreateDirectory(Path.Combine(_root, "docs/guides"));
        File.WriteAllText(Path.Combine(_root, "outside.txt"), "private");
        File.WriteAllText(Path.Combine(_root, "docs/index.html"), "<a href=\"/__cavra_docs__/guides/hosts.html\">");
        File.WriteAllText(Path.Combine(_root, "docs/404.html"), "no such page");
        File.WriteAllText(Path.Combine(_root, "docs/guides/hosts.md"), "# Hosts");
    }

    [Theory]
    [InlineData("", "/docs/")]
    [InlineData("/tools/cavra", "/tools/cavra/docs/")]
    [InlineData("/\"><script>'", "/%22%3E%3Cscript%3E%27/docs/")]
    public async Task GetIndex_BelowPathBase_LinksStartWithEscapedPathBase(string pathBase, string expected)
    {
        var (response, body) = await GetAsync("/docs/", pathBase);

        body.ShouldBe($"<a href=\"{expected}guides/hosts.html\">");
        response.Headers.ContentSecurityPolicy.ToString().ShouldBe(ManualMiddleware.ContentSecurityPolicy);
    }

    [Theory]
    [InlineData("", "/tools/cavra/docs/")]
    [InlineData("/from-header", "/from-header/docs/")]
    public async Task GetPage_ProxyStripsPrefix_LinksAndRedirectsKeepIt(string pathBase, string expected)
    {
        (await GetAsync("/docs/", pathBase, "/tools/cavra")).Body.ShouldBe($"<a href=\"{expected}guides/hosts.html\">");
        (await GetAsync("/docs", pathBase, "/tools/cavra")).Response.Headers.Location.ToString().ShouldBe(expected);
    }

    [Theory]
    [InlineData("/docs", "/docs/")]
    [InlineData("/docs/README.md", "/docs/")]
    [InlineData("/docs/guides/hosts.md", "/docs/guides/hosts.html")]
    public async Task GetPage_PathInRepository_RedirectsToSite(string path, string location) =>
        (await GetAsync(path)).Response.Headers.Location.ToString().ShouldBe(location);

    [Theory]
    [InlineData("/docs/../outside.txt")]
    [InlineData("/docs/guides/../../outside.txt")]
    [InlineData("/docs/{root}/outside.txt")]
    [InlineData("/docs/guides")]
    [InlineData("/docs/missing.md")]
    public async Task GetPage_NotInSite_Returns404(string path)
    {
        var (response, body) = await GetAsync(path.Replace("{root}", _root, StringComparison.Ordinal));

        (response.StatusCode, body).ShouldBe((404, "no such page"));
    }

    [Fact]
    public async Task GetPage_SiteNotBuilt_Returns503()
    {
        File.Delete(Path.Combine(_root, "docs/index.html"));

        (await GetAsync("/docs/")).Response.StatusCode.ShouldBe(503);
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    private async Task<(HttpResponse Response, string Body)> GetAsync(string path, string pathBase = "", string publicPath = "")
    {
        using var body = new MemoryStream();
        var context = new DefaultHttpContext { Request = { Method = "GET", PathBase = pathBase, Path = path }, Response = { Body = body } };
        await new ManualMiddleware(_ => throw new InvalidOperationException("not served"), Path.Combine(_root, "docs"), publicPath)
            .InvokeAsync(context);
        await context.Response.BodyWriter.FlushAsync(TestContext.Current.CancellationToken);
        return (context.Response, Encoding.UTF8.GetString(body.ToArray()));
    }
}
