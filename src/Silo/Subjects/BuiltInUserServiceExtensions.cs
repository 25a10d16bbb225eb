using Cavra.Actors.Application.People;
using Cavra.Actors.Application.Proposals;
using Cavra.Actors.Queries;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Registries;
using Cavra.Actors.Storage.People;
using Cavra.Actors.Storage.Sessions;
using Cavra.Actors.Subjects;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Silo.Subjects;

/// <summary>Registers what every server knows about built-in users.</summary>
internal static class BuiltInUserServiceExtensions
{
    public static IServiceCollection AddBuiltInUsers(this IServiceCollection services) => services
        .AddTransient(s => new BuiltInUserStore(s.GetRequiredService<SiloStorage>().Storage))
        .AddTransient(s => s.GetRequiredService<BuiltInUserStore>().Proposals)
        .AddRegistryDirectory<BuiltInUser>(storage => new BuiltInUserStore(storage))
        .AddSingleton<SecondIdentityGuard>()
        .AddTransient<IActiveRunReader>(s => new ActiveRunReader(s.GetRequiredService<SiloStorage>().Storage))
        .AddSingleton<IRemovedSubjects, RemovedSubjectDirectory>()
        .AddSingleton<RunWithdrawer>()
        .AddSingleton<ProposalWithdrawer>()
        .AddSingleton<AccessRevoker>()
        .AddHostedService<RemovedSubjectSweeper>();
}
