using Cavra.Actors.Accounts;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Application.Tests.Accounts;

/// <summary>A person who has seen a token of the service account that started a session cannot approve that session.</summary>
public sealed class ServiceAccountAuthorizerTests
{
    private static readonly DateTimeOffset Started = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);

    /// <summary>
    /// Tokens use the wall clock, while sessions use a clock that corrects jumps gradually. A token can therefore appear to be created
    /// after, or to expire before, the session that it started.
    /// </summary>
    [Theory]
    [InlineData(-1, 24, true)]
    [InlineData(5, 24, true)]
    [InlineData(-48, -5, true)]
    [InlineData(30, 60, false)]
    [InlineData(-60, -30, false)]
    public void C03_HasCreatedTokenFor_ClockSkew_StillDetectsTokenCreator(int createdHours, int expiresHours, bool expected)
    {
        var authorizer = new ServiceAccountAuthorizer(
            new SingleAccountDirectory(createdHours, expiresHours), null!, new WallClock(TimeProvider.System));

        authorizer.HasCreatedTokenFor(CreateApprover("ada"), "account:ci", Started).ShouldBe(expected);
        authorizer.HasCreatedTokenFor(CreateApprover("ben"), "account:ci", Started).ShouldBeFalse();
    }

    private static Actor CreateApprover(string name) => new() { Subject = name, Tenant = new TenantId("demo"), Roles = ["approver"] };

    private sealed class SingleAccountDirectory(int createdHours, int expiresHours) : IAccountDirectory
    {
        public long Version => 1;

        public IReadOnlyDictionary<string, ServiceAccount> GetItems(TenantId tenant) => new Dictionary<string, ServiceAccount>
        {
            ["ci"] = new()
            {
                Name = "ci",
                Kind = AccountKind.Account,
                Owner = "olga",
                Tokens =
                [
                    new() { Id = "t1", CreatedBy = "ada", CreatedAt = Started.AddHours(createdHours), ExpiresAt = Started.AddHours(expiresHours) },
                ],
            },
        };

        public AgentStop? GetAiAgentStop(TenantId tenant) => null;

        public TokenHolder? FindCachedByTokenHash(string hash) => null;

        public ValueTask<TokenHolder?> FindByTokenHashAsync(string hash, CancellationToken cancellationToken) => default;

        public void RecordTokenUse(TokenHolder holder) => throw new NotSupportedException();

        public IDisposable SubscribeToChanges(Action onChanged) => throw new NotSupportedException();

        public Task RefreshAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
