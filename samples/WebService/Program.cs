using Quorate.Shell;

var builder = WebApplication.CreateBuilder(args);

// Embeds a cluster member in this process. It starts before the service and stops after it.
builder.Services.AddQuorate(builder.Configuration.GetSection("Quorate"));
builder.Services.AddHealthChecks().AddQuorate();

// For locks and elections, use the client that AddQuorate has registered:
//
//   app.MapPost("/orders", async (Quorate.QuorateClient quorate) =>
//   {
//       await using (await quorate.GetLock("orders").AcquireAsync()) { /* one caller at a time, on all machines */ }
//   });

var app = builder.Build();
app.MapHealthChecks("/health");
app.MapGet("/cluster", (QuorateMember member, CancellationToken stop) => member.StatusAsync(stop));

await app.RunAsync();
