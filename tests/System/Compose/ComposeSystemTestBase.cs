namespace Cavra.Actors.SystemTests.Compose;

/// <summary>Deploys a Compose project in prod. Each derived class has its own server and Docker Engine, so the classes run in parallel.</summary>
public abstract class ComposeSystemTestBase : IClassFixture<ComposeFixture>
{
    private protected const string Waiting = "waiting_for_approval";
    private protected const string Secret = "plainvalue4713";
    private protected const string Up = "docker compose up -d";
    private protected const string Upgrade = "sed -i s/shop:1/shop:2/ compose.yaml";
    private protected const string StopRegistry = "sudo kill -STOP $(cat /run/registry.pid)";
    private protected const string Shop = """
        services:
          api:
            image: 127.0.0.1:5000/shop:1
            network_mode: host
            env_file: .env
            environment: {PORT: "8081", TZ: "${TZ:-Europe/Oslo}"}
            volumes: [data:/data]
            healthcheck: {test: "test -e /healthy", interval: 1s, retries: 1}
          db:
            image: 127.0.0.1:5000/shop:${TAG}
            network_mode: host
            environment: {PORT: "8082"}
            volumes: [data:/data, ./db.conf:/etc/db.conf]
        volumes: {data: {}}
        """;

    protected ComposeSystemTestBase(ComposeFixture site)
    {
        Assert.SkipWhen(ComposeFixture.SkipReason is not null, ComposeFixture.SkipReason ?? "");
        Site = site;
    }

    private protected ComposeFixture Site { get; }

    private protected async Task StartShopAsync(string setup = "true")
    {
        await Site.ResetAsync(Shop);
        await Site.RunAsync($"printf 'TAG=1\\nLOGIN={Secret}\\n' >.env; echo old >db.conf; {setup}; {Up}");
    }

    private protected Task<string> ReadVersionsAsync() => Site.RunAsync("for port in 8081 8082; do curl -s 127.0.0.1:$port || echo -; done | xargs");
}
